//! The Redis protocol for clients: strings, collections, transactions, scripts and messages, over RESP2 and RESP3.
//! `docs/redis.md` lists the commands and what differs from Redis.
//!
//! A command for keys is one function over a transaction of the store. It runs alone, in `MULTI` and in scripts. Only
//! `listener`, `connection` and `request` know sockets, so a simulated cluster runs the rest.
//!
//! | to do this | start with |
//! |---|---|
//! | add a command | `catalogue` |
//! | follow a command from a client to the node | `session`, then `pipeline` |
//! | follow a pop to the node that hands out its queue | `blocking`, `forward`, then `serve_jobs` |
//! | follow a message | `channels` |
//! | follow a failover | `sentinel` |
#![cfg_attr(
    not(feature = "server"),
    allow(dead_code, reason = "some items have callers only in connections")
)]

mod activity;
mod arguments;
mod blocked_table;
mod blocking;
mod call;
mod catalogue;
mod channels;
mod clients;
mod collection_events;
mod conditions;
#[cfg(feature = "server")]
mod connection;
mod describe;
mod encoding;
mod forward;
mod glob;
mod handshake;
mod info;
mod job;
mod job_order;
mod serve_jobs;
mod key_events;
mod keys;
#[cfg(feature = "server")]
mod listener;
mod listing;
#[cfg(feature = "lua")]
mod lua;
mod needs;
mod number;
mod object;
mod packed;
mod pipeline;
mod queues;
mod relay;
mod reply;
#[cfg(feature = "server")]
mod request;
mod rights;
mod scan_cursors;
#[cfg(feature = "lua")]
mod script_cache;
#[cfg(feature = "lua")]
mod script_commands;
#[cfg(feature = "lua")]
mod scripts;
mod sent_job;
mod sentinel;
mod sentinel_state;
mod session;
mod shared;
mod slow_log;
mod split;
mod strings;
mod subscriptions;
mod types;

#[cfg(feature = "server")]
pub(crate) use listener::accept_clients;
#[cfg(feature = "server")]
pub use listener::serve;
pub use reply::RedisReply;
pub(crate) use sentinel_state::SentinelSettings;
pub use session::{RedisService, RedisSession};
pub(crate) use shared::{RedisSettings, ScriptLimits};

#[cfg(test)]
mod connection_tests;
#[cfg(all(test, feature = "lua"))]
mod cost_tests;
#[cfg(test)]
mod memory_tests;
#[cfg(test)]
mod packed_tests;
#[cfg(test)]
mod pipeline_tests;
#[cfg(test)]
mod serve_jobs_tests;
#[cfg(all(test, feature = "lua"))]
mod refusal_tests;
#[cfg(all(test, feature = "lua"))]
mod rights_tests;
#[cfg(all(test, feature = "lua"))]
mod scripts_tests;
#[cfg(test)]
mod session_tests;
#[cfg(test)]
pub(crate) mod tests;
