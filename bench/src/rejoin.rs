//! Catch-up of a node after downtime, with real processes, files and sockets.

use std::thread;
use std::time::Instant;

use anyhow::{Result, ensure};

use crate::process::{HttpConnection, Server, free_port, wait};
use crate::report::{Cell, ResultTable};

const WRITERS: usize = 64;
const VALUE: [u8; 100] = [b'7'; 100];

/// Measures the catch-up for each number of missed writes.
pub fn table(missed: &[usize]) -> Result<ResultTable> {
    let mut table = ResultTable::new(
        "Rejoin",
        format!("A node was down while other nodes took writes with values of {} bytes.", VALUE.len()),
        &["its disk", "missed", "s from start", "s from ready", "entries/s", "bytes received"],
    );
    for missed in missed {
        eprintln!("a node that missed {missed} writes");
        table.row(one(*missed, true)?);
        table.row(one(*missed, false)?);
    }
    Ok(table)
}

/// A node without data bootstraps.
fn one(missed: usize, has_data: bool) -> Result<Vec<Cell>> {
    let folder = tempfile::tempdir_in(".")?;
    let ports = [free_port()?, free_port()?];
    let stays = Server::node(folder.path(), "stays", ports[0], &ports[1..])?;
    let away = Server::node(folder.path(), "away", ports[1], &ports[..1])?;
    wait("both are members", || {
        Ok(stays.get("/members/")?.as_array().is_some_and(|members| members.len() == 2))
    })?;
    if has_data {
        wait("both have a key", || {
            Ok(HttpConnection::open(ports[1])?.request("PUT", "/kv/first?ack=2", &VALUE)?.0 == 200)
        })?;
        wait("the other node takes writes", || {
            Ok(HttpConnection::open(ports[0])?.request("PUT", "/kv/first", &VALUE)?.0 == 200)
        })?;
    }
    drop(away);
    fill(ports[0], missed)?;
    let wanted = stays.get("/merkle_tree/root")?;
    ensure!(wanted["count"] == missed + usize::from(has_data), "{wanted} is not {missed} keys");

    let began = Instant::now();
    let away = Server::node(folder.path(), "away", ports[1], &ports[..1])?;
    let ready = began.elapsed();
    wait("the store is the same", || Ok(away.get("/merkle_tree/root")? == wanted))?;
    let took = began.elapsed();
    let bytes = away.get("/status")?["counters"]["peer_bytes_in"].as_f64();
    Ok(vec![
        Cell::text(if has_data { "has data" } else { "empty" }),
        Cell::Figure(missed as f64, 0),
        Cell::Figure(took.as_secs_f64(), 2),
        Cell::Figure((took - ready).as_secs_f64(), 2),
        Cell::Figure(missed as f64 / took.as_secs_f64(), 0),
        bytes.map_or(Cell::None("not counted"), |bytes| Cell::Figure(bytes, 0)),
    ])
}

/// Writes `count` keys over many connections.
fn fill(port: u16, count: usize) -> Result<()> {
    let writers: Vec<_> = (0..WRITERS)
        .map(|writer| {
            thread::spawn(move || -> Result<()> {
                let mut connection = HttpConnection::open(port)?;
                for number in (writer..count).step_by(WRITERS) {
                    let path = format!("/kv/office/room-{}/box-{number}", number % 97);
                    let (status, _) = connection.request("PUT", &path, &VALUE)?;
                    ensure!(status == 200, "a write was answered with {status}");
                }
                Ok(())
            })
        })
        .collect();
    for writer in writers {
        writer.join().map_err(|_| anyhow::anyhow!("a writer panicked"))??;
    }
    Ok(())
}
