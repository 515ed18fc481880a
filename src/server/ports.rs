//! The ports of a node. They can outlast it, so that new connections wait while it starts again with new rules.

use std::os::fd::AsFd;

use tokio::net::TcpListener;

use super::error::ServerError;
use crate::config::Config;
use crate::http::server;

/// The ports for HTTP and for Redis. They stay open while this value or one of its listeners lives.
pub(crate) struct OpenPorts {
    http: TcpListener,
    redis: Option<TcpListener>,
}

impl OpenPorts {
    pub fn bind(config: &Config) -> Result<OpenPorts, ServerError> {
        let listen = |address, clients: &str| {
            server::listen(address)
                .map_err(|error| ServerError::start(&format!("listen on {address}{clients}"), error))
        };
        let http = listen(config.listen(), "")?;
        let redis = config.redis_listen().map(|address| listen(address, " for Redis clients")).transpose()?;
        Ok(OpenPorts { http, redis })
    }

    /// A listener of each port.
    pub(super) fn listeners(&self) -> Result<(TcpListener, Option<TcpListener>), ServerError> {
        let share = |listener: &TcpListener| {
            let shared =
                listener.as_fd().try_clone_to_owned().and_then(|file| TcpListener::from_std(file.into()));
            shared.map_err(|error| ServerError::start("accept connections", error))
        };
        Ok((share(&self.http)?, self.redis.as_ref().map(share).transpose()?))
    }
}
