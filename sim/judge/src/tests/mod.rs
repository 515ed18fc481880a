//! Each rule has a history that breaks it. Each limit has one that it excuses, and a similar one that it does not.

mod limits;
mod pages;
mod rules;
mod story;
