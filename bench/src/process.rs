//! Servers as child processes, and a minimal HTTP client.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value as Json;

/// Maximum time for any wait.
pub const TIMEOUT: Duration = Duration::from_secs(300);
/// Unit of process times in /proc: 10 ms on Linux.
const TICK: Duration = Duration::from_millis(10);

/// A server process, killed on drop.
pub struct Server {
    child: Child,
    /// Its port.
    pub port: u16,
}

impl Server {
    /// Starts a program whose output goes to `log`.
    pub fn start(command: &mut Command, log: &Path, port: u16) -> Result<Server> {
        let log = std::fs::File::create(log)?;
        let errors = log.try_clone()?;
        let child = command.stdin(Stdio::null()).stdout(log).stderr(errors).spawn();
        Ok(Server { child: child.with_context(|| format!("{command:?}"))?, port })
    }

    /// Starts a Reknit node in `folder` and waits until it responds.
    pub fn node(folder: &Path, name: &str, port: u16, seeds: &[u16]) -> Result<Server> {
        let seeds: Vec<_> = seeds.iter().map(|port| format!("127.0.0.1:{port}")).collect();
        let seeds = seeds.join(",");
        let options = if seeds.is_empty() { vec![] } else { vec!["--seed_nodes", &seeds] };
        Server::node_with(folder, name, port, &options)
    }

    /// Like [`Server::node`], with more options on the command line.
    pub fn node_with(folder: &Path, name: &str, port: u16, options: &[&str]) -> Result<Server> {
        Server::of_program(&beside("reknit")?, folder, name, port, options)
    }

    /// Like [`Server::node_with`], for any release of the program `reknit`.
    pub fn of_program(
        program: &Path,
        folder: &Path,
        name: &str,
        port: u16,
        options: &[&str],
    ) -> Result<Server> {
        let node = Server::spawn_node(program, folder, name, port, options)?;
        node.wait_for("/livez")?;
        Ok(node)
    }

    /// Like [`Server::of_program`], but does not wait.
    pub fn spawn_node(
        program: &Path,
        folder: &Path,
        name: &str,
        port: u16,
        options: &[&str],
    ) -> Result<Server> {
        let mut command = Command::new(program);
        command.args(["serve", "--node_id", name, "--port", &port.to_string()]).args(options);
        command.args(["--data_dir", &folder.join(name).display().to_string()]).current_dir(folder);
        Server::start(&mut command, &folder.join(format!("{name}.log")), port)
    }

    /// Pins the process to one processor. Returns whether that worked.
    pub fn pin(&self, processor: usize) -> bool {
        pin(self.child.id(), processor)
    }

    /// Waits until a GET of this path succeeds.
    pub fn wait_for(&self, path: &str) -> Result<()> {
        wait(&format!("port {} answers", self.port), || {
            Ok(HttpConnection::open(self.port)?.request("GET", path, &[])?.0 == 200)
        })
    }

    /// The JSON response to a GET of this path.
    pub fn get(&self, path: &str) -> Result<Json> {
        let (_, body) = HttpConnection::open(self.port)?.request("GET", path, &[])?;
        Ok(serde_json::from_slice(&body)?)
    }

    /// The upper bound of the bucket that holds a quantile of a histogram in `/metrics`.
    pub fn quantile(&self, histogram: &str, quantile: f64) -> Result<f64> {
        let (_, body) = HttpConnection::open(self.port)?.request("GET", "/metrics", &[])?;
        let prefix = format!("reknit_{histogram}_bucket{{le=\"");
        let bucket = |line: &str| {
            let (bound, count) = line.strip_prefix(&prefix)?.split_once("\"} ")?;
            Some((bound.parse().ok()?, count.parse().ok()?))
        };
        let buckets: Vec<(f64, f64)> = str::from_utf8(&body)?.lines().filter_map(bucket).collect();
        let total = buckets.last().map_or(0.0, |(_, count)| *count);
        let found = buckets.iter().find(|(_, count)| *count > 0.0 && *count >= total * quantile);
        Ok(found.with_context(|| format!("{histogram} has no samples"))?.0)
    }

    /// CPU time used so far.
    pub fn cpu(&self) -> Result<Duration> {
        cpu_of(&std::fs::read_to_string(format!("/proc/{}/stat", self.child.id()))?, 11)
    }

    /// Resident memory in bytes.
    pub fn memory(&self) -> Result<u64> {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.child.id()))?;
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).context("a VmRSS line")?;
        Ok(line.trim().trim_end_matches("kB").trim().parse::<u64>()? * 1024)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // A program that records a profile writes it only if it ends normally.
        if std::env::var_os("LLVM_PROFILE_FILE").is_some() {
            let _ = Command::new("sh").args(["-c", &format!("kill {}", self.child.id())]).status();
            let _ = wait("the server stops", || Ok(self.child.try_wait()?.is_some()));
        }
        // The process may have ended already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Returns the sum of two CPU times in a line of `/proc/PID/stat`: user time and system time. `at` is the index of
/// the user time, counted after the process name.
pub fn cpu_of(stat: &str, at: usize) -> Result<Duration> {
    // The name is in parentheses and may contain any character.
    let words: Vec<&str> = stat.rsplit_once(')').context("a stat line")?.1.split_whitespace().collect();
    let [user, system] = [words[at].parse::<u32>()?, words[at + 1].parse::<u32>()?];
    Ok(TICK * (user + system))
}

/// Pins this process, and every thread and process that it starts, to one processor.
pub fn pin_self(processor: usize) -> bool {
    pin(std::process::id(), processor)
}

/// Pins all threads of a process with `taskset`.
fn pin(process: u32, processor: usize) -> bool {
    let mut command = Command::new("taskset");
    command.args(["-a", "-c", "-p", &processor.to_string(), &process.to_string()]);
    command.stdout(Stdio::null()).stderr(Stdio::null()).status().is_ok_and(|status| status.success())
}

/// Starts a cluster and waits until all nodes know each other.
pub fn cluster(folder: &Path, count: usize) -> Result<Vec<Server>> {
    let ports = (0..count).map(|_| free_port()).collect::<Result<Vec<u16>>>()?;
    let start = |(at, port): (usize, &u16)| {
        Server::node(folder, &format!("n{at}"), *port, if at == 0 { &[] } else { &ports[..1] })
    };
    let nodes = ports.iter().enumerate().map(start).collect::<Result<Vec<Server>>>()?;
    for node in &nodes {
        wait("all are members", || {
            let members = node.get("/members/")?;
            let members = members.as_array().context("a list")?;
            Ok(members.iter().filter(|member| member["state"] == "alive").count() == count)
        })?;
    }
    Ok(nodes)
}

/// Path of another binary in the folder of this one.
pub fn beside(name: &str) -> Result<PathBuf> {
    let own = std::env::current_exe()?;
    let path = own.parent().context("this binary lies in a folder")?.join(name);
    ensure!(path.exists(), "{} is not built", path.display());
    Ok(path)
}

/// Path of a program, if it is installed.
pub fn installed(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    std::env::split_paths(&path).map(|folder| folder.join(name)).find(|file| file.is_file())
}

/// Waits until a condition holds.
pub fn wait(what: &str, mut holds: impl FnMut() -> Result<bool>) -> Result<()> {
    let deadline = Instant::now() + TIMEOUT;
    while !holds().unwrap_or(false) {
        if Instant::now() > deadline {
            bail!("timeout after {TIMEOUT:?}: {what}");
        }
        thread::sleep(Duration::from_millis(2));
    }
    Ok(())
}

/// A free port.
pub fn free_port() -> Result<u16> {
    Ok(TcpListener::bind("127.0.0.1:0")?.local_addr()?.port())
}

/// A minimal HTTP client with one keep-alive connection.
pub struct HttpConnection(BufReader<TcpStream>);

impl HttpConnection {
    pub fn open(port: u16) -> Result<HttpConnection> {
        let stream = TcpStream::connect(("127.0.0.1", port))?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        Ok(HttpConnection(BufReader::new(stream)))
    }

    /// Sends a request and returns status and body of the response.
    pub fn request(&mut self, method: &str, path: &str, body: &[u8]) -> Result<(u16, Vec<u8>)> {
        let head = format!(
            "{method} {path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/plain\r\nContent-Length: {}\r\n\r\n",
            body.len()
        );
        self.0.get_mut().write_all(&[head.as_bytes(), body].concat())?;
        let mut line = String::new();
        self.0.read_line(&mut line)?;
        let status = line.split(' ').nth(1).context("a status line")?.parse()?;
        let mut length = 0;
        loop {
            line.clear();
            self.0.read_line(&mut line)?;
            let Some((name, value)) = line.trim_end().split_once(':') else { break };
            if name.eq_ignore_ascii_case("content-length") {
                length = value.trim().parse()?;
            }
        }
        let mut body = vec![0; length];
        self.0.read_exact(&mut body)?;
        Ok((status, body))
    }
}
