//! The needs of a start besides valid settings: files, a data directory and ports. Also the settings that a reload cannot change.

use std::io::ErrorKind;
use std::net::TcpListener;
use std::path::Path;

use rustix::fs::Access;

use super::config::Config;
use super::error::ConfigError;
use super::keys::{ConfigKey, KEYS};
use crate::api::Tokens;
use crate::driver::tokio_world::Tls;
use crate::driver::tokio_world::tls::TlsError;

/// The keys whose new values apply after SIGHUP.
const RELOADED: [&str; 11] = [
    "read_only",
    "log_level",
    "gossip_interval_min",
    "gossip_interval_max",
    "probe_interval",
    "suspect_timeout",
    "forget_after",
    "sync_interval",
    "catchup_interval",
    "throttle_delay_ms",
    "fetch_delay_ms",
];

impl Config {
    /// Tries what a start does with this configuration and a `backup` to restore, but changes nothing and does not open
    /// the stored data. Returns all warnings. A port in use is only a warning, because the node itself may be running.
    ///
    /// # Errors
    /// The start would fail.
    pub(crate) fn check_start(&self) -> Result<Vec<String>, ConfigError> {
        let failed = |key: &str, reason: String| ConfigError::Contradiction(format!("{key}: {reason}"));
        let mut warnings = self.warnings();
        if let Some(path) = &self.tokens_file {
            Tokens::read(path).map_err(|error| failed("tokens_file", error.to_string()))?;
        }
        self.cluster_secrets().map_err(|reason| failed("cluster_secret_file", reason))?;
        let tls = self.read_tls().map_err(|error| failed("TLS", error.to_string()))?;
        warnings.extend(tls.iter().flat_map(Tls::warnings));
        check_directory(&self.data_dir).map_err(|reason| failed("data_dir", reason))?;
        for address in std::iter::once(self.listen()).chain(self.redis_listen()) {
            match TcpListener::bind(address) {
                Ok(_) => {}
                Err(error) if error.kind() == ErrorKind::AddrInUse => {
                    warnings.push(format!("{address} is in use; the node starts only after it is free"));
                }
                Err(error) => return Err(failed(&format!("cannot listen on {address}"), error.to_string())),
            }
        }
        Ok(warnings)
    }

    /// Reads the certificates, if the node uses TLS, and logs what peers will refuse about them.
    ///
    /// # Errors
    /// A file is missing or invalid.
    pub(crate) fn read_tls(&self) -> Result<Option<Tls>, TlsError> {
        let Some(files) = self.tls() else { return Ok(None) };
        let tls = Tls::read_for(files, &self.node_id, &self.advertise_address)?;
        tls.warnings().iter().for_each(|warning| tracing::warn!(event = "certificate-unusable", "{warning}"));
        Ok(Some(tls))
    }

    /// Logs the keys that differ from those of the start, but apply only after a restart.
    pub(crate) fn warn_of_restart(&self, started: &Config) {
        let keys = self.keys_for_restart(started).join(", ");
        if !keys.is_empty() {
            tracing::warn!(event = "restart-needed", "these changes apply only after a restart: {keys}");
        }
    }

    pub(super) fn keys_for_restart(&self, started: &Config) -> Vec<&'static str> {
        let differs = |key: &&ConfigKey| match key.name {
            "cluster_secret" => self.cluster_secret != started.cluster_secret,
            _ => (key.show)(self) != (key.show)(started),
        };
        KEYS.iter().filter(differs).map(|key| key.name).filter(|name| !RELOADED.contains(name)).collect()
    }
}

/// Checks that this user can write to a directory and to the node's files in it, or can create it.
fn check_directory(directory: &Path) -> Result<(), String> {
    let access = |path: &Path, access| {
        rustix::fs::access(path, access)
            .map_err(|error| format!("cannot write to {}: {error}", path.display()))
    };
    let existing =
        directory.ancestors().find(|path| path.symlink_metadata().is_ok()).unwrap_or(Path::new("."));
    if !existing.is_dir() {
        return Err(format!("{} is not a directory", existing.display()));
    }
    access(existing, Access::WRITE_OK | Access::EXEC_OK)?;
    let files = std::fs::read_dir(directory).into_iter().flatten().flatten();
    files
        .filter(|file| file.file_name().as_encoded_bytes().starts_with(b"reknit."))
        .try_for_each(|file| access(&file.path(), Access::READ_OK | Access::WRITE_OK))
}
