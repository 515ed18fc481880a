//! `reknit explain`: shows the versions of a key on every member, says why each member shows its value, and can write a scenario.
//!
//! It reads exports, which contain all metadata of a version, and so needs a token with the scope `admin`.

mod witness;

use std::cell::LazyCell;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io::Write;
use std::path::{Path, PathBuf};

use clap::Args;
use serde_json::{Value as Json, json};

use super::failure::CliFailure;
use super::keys;
use super::options::OutputFormat;
use super::output::OutputFile;
use super::show::{print, print_json, print_table, text, time_text};
use crate::client::{ClientError, HttpClient};
use crate::explain::replay::{self, ReplayOptions};
use crate::explain::{self, FactsOfKey, KnownCast, ValueAccount, value_text};
use crate::model::{Key, WallTime};
use crate::text::{is_standard_stream, printable};
use witness::{MemberWitness, origin_of};

#[derive(Args)]
pub struct ExplainArguments {
    /// The key, such as users/john
    #[arg(value_parser = keys::parse_key())]
    key: Key,
    /// A field or member of the collection under the key, or the value of an item
    element: Option<String>,
    /// Write a scenario for the simulator that ends with the same value by the same rule; `-` prints only that
    #[arg(long, value_name = "FILE")]
    scenario: Option<PathBuf>,
    /// Put made-up values into the scenario, as for a bug report
    #[arg(long, requires = "scenario")]
    without_values: bool,
    /// Succeed although some members do not answer
    #[arg(long = "partial")]
    may_be_partial: bool,
}

/// All that the members have said.
struct Hearing<'a> {
    element: Option<&'a [u8]>,
    /// Each member, with its answers or the reason why it has given none.
    members: Vec<(Json, Result<MemberWitness, String>)>,
    cast: KnownCast,
}

/// Reads the versions of a key from every member that the node knows.
pub fn explain(
    client: &HttpClient,
    output: OutputFormat,
    arguments: &ExplainArguments,
) -> Result<(), CliFailure> {
    let (mut members, mut failure) = (Vec::new(), None);
    let named = LazyCell::new(|| named_nodes(client));
    for member in witness::read(client, "/members/", &[])?.as_array().into_iter().flatten() {
        let id = text(member, "id");
        let visit = visit(client, &id, &text(member, "address"))
            .or_else(|error| named.get(&id).cloned().ok_or(error));
        let answer =
            visit.and_then(|client| MemberWitness::ask(&client, &id, &arguments.key)).map_err(|error| {
                let reason = error.to_string();
                failure = Some(error);
                reason
            });
        members.push((member.clone(), answer));
    }
    let hearing = Hearing::of(members, arguments.element.as_ref().map(String::as_bytes));
    match output {
        _ if arguments.scenario.as_deref().is_some_and(is_standard_stream) => {}
        OutputFormat::Json | OutputFormat::Raw => print_json(&Json::Array(hearing.rows()))?,
        OutputFormat::Table => {
            table(&hearing.rows())?;
            print(printable(hearing.accounts_text(&arguments.key)).as_bytes())?;
        }
    }
    match (failure, &arguments.scenario) {
        (Some(failure), _) if hearing.witnesses().next().is_none() => {
            return Err(CliFailure::NoMemberAnswered(Box::new(failure)));
        }
        (_, Some(path)) => hearing.write_scenario(client, path, arguments.without_values)?,
        (_, None) => {}
    }
    let silent = hearing.silent_members();
    if silent.is_empty() || arguments.may_be_partial {
        return Ok(());
    }
    Err(CliFailure::Incomplete(format!(
        "the versions at {} are unknown; --partial allows that",
        silent.join(", ")
    )))
}

/// A client for a member at its own address.
fn visit(client: &HttpClient, id: &str, address: &str) -> Result<HttpClient, CliFailure> {
    let client = client.at_member(id, address)?;
    // Without a token, nothing has been proved. The private address of a site may lead to another node here.
    match witness::node_at(&client)? {
        found if found == id => Ok(client),
        found => Err(ClientError::Unreachable(format!("{address} belongs to {found}")).into()),
    }
}

/// The nodes at the URLs in `--node`, by name.
fn named_nodes(client: &HttpClient) -> BTreeMap<String, HttpClient> {
    let clients = client.endpoints().iter().filter_map(|url| client.at(url).ok());
    clients.filter_map(|client| Some((witness::node_at(&client).ok()?, client))).collect()
}

impl<'a> Hearing<'a> {
    fn of(members: Vec<(Json, Result<MemberWitness, String>)>, element: Option<&'a [u8]>) -> Hearing<'a> {
        let mut cast = KnownCast::new(|millis| time_text(Some(millis)));
        let mut leads =
            Vec::from_iter(members.iter().filter_map(|(_, answer)| Some(answer.as_ref().ok()?.clock_lead)));
        // Most members have the true time. Of two, this program's clock chooses.
        leads.push(0);
        leads.sort_unstable();
        let usual = leads[(leads.len() - 1) / 2..=leads.len() / 2]
            .iter()
            .copied()
            .min_by_key(|lead| lead.abs())
            .unwrap_or(0);
        for (member, answer) in &members {
            let (id, joined) =
                (text(member, "id"), WallTime(member["joined_timestamp"].as_u64().unwrap_or(0)));
            cast.add_member(&id, joined, member["origin"].as_str().and_then(origin_of));
            cast.clock_errors.extend(answer.as_ref().ok().map(|witness| (id, witness.clock_lead - usual)));
        }
        for witness in members.iter().filter_map(|(_, answer)| answer.as_ref().ok()) {
            cast.learn_origins(witness.facts.rows.values().flat_map(|row| row.held.iter().chain(&row.met)));
        }
        Hearing { element, members, cast }
    }

    /// Those that still belong to the cluster, and have not answered.
    fn silent_members(&self) -> Vec<String> {
        let silent = self.members.iter().filter(|(_, answer)| answer.is_err()).map(|(member, _)| member);
        let belongs = |member: &&Json| member["state"] != "left" && member["state"] != "forgotten";
        silent.filter(belongs).map(|member| text(member, "id")).collect()
    }

    fn witnesses(&self) -> impl Iterator<Item = (&str, &MemberWitness)> {
        self.members
            .iter()
            .filter_map(|(member, answer)| Some((member["id"].as_str()?, answer.as_ref().ok()?)))
    }

    /// A member that holds the same versions as another has met the same rivals, or will never meet them. So all decisions count.
    fn account(&self, member: &Json, witness: &MemberWitness) -> ValueAccount {
        let is_alike = |other: &FactsOfKey| {
            other.rows.values().map(|row| &row.held).eq(witness.facts.rows.values().map(|row| &row.held))
        };
        let all = Vec::from_iter(self.witnesses().map(|(id, other)| (id, &other.facts)));
        let alike = Vec::from_iter(
            [&witness.facts].into_iter().chain(all.iter().map(|it| it.1).filter(|it| is_alike(it))),
        );
        let facts = replay::merged(&alike).expect("the member is among them");
        let mut account = explain::explain(&facts, self.element, &self.cast);
        if !explain::lacks(&mut account, &facts, self.element, &all, &self.cast).is_empty() {
            let [id, state, mode] = ["id", "state", "mode"].map(|name| text(member, name));
            let hint = format!("`reknit status` at {id} names what keeps it behind");
            account
                .say("because", format!("the asked node knows {id} as {state}, in the mode {mode}; {hint}"));
        }
        account
    }

    /// One paragraph for the members with the same account.
    fn accounts_text(&self, key: &Key) -> String {
        let mut groups: Vec<(Vec<String>, ValueAccount)> = Vec::new();
        for (member, witness) in
            self.members.iter().filter_map(|(member, answer)| Some((member, answer.as_ref().ok()?)))
        {
            let account = self.account(member, witness);
            match groups
                .iter_mut()
                .find(|(_, known)| (&known.shown, &known.lines) == (&account.shown, &account.lines))
            {
                Some((ids, _)) => ids.push(text(member, "id")),
                None => groups.push((vec![text(member, "id")], account)),
            }
        }
        let subject = keys::to_text(key.as_bytes());
        let paragraph = |(ids, account): &(Vec<String>, ValueAccount)| {
            format!("\n{}\n", account.text(&ids.join(", "), &subject, self.element))
        };
        groups.iter().map(paragraph).collect()
    }

    /// One row per version that a member has, or one row for a collection or for `nothing`.
    fn rows(&self) -> Vec<Json> {
        let mut all = Vec::new();
        for (member, answer) in &self.members {
            let id = text(member, "id");
            let mut rows = match answer {
                Err(reason) => vec![json!({ "member": id, "holds": format!("unknown: {reason}") })],
                Ok(MemberWitness { collection: Some(kind), .. }) => {
                    vec![json!({ "member": id, "holds": kind })]
                }
                Ok(witness) if witness.exported.is_empty() => {
                    vec![json!({ "member": id, "holds": "nothing" })]
                }
                Ok(witness) => self.version_rows(&id, witness),
            };
            if let Ok(witness) = answer {
                let ValueAccount { shown, lines, rules, .. } = self.account(member, witness);
                let why = lines.iter().map(|line| json!({ "label": line.label, "text": line.text }));
                (rows[0]["shown"], rows[0]["why"], rows[0]["rules"]) =
                    (shown.into(), why.collect(), rules.into());
            }
            all.extend(rows);
        }
        all
    }

    fn version_rows(&self, id: &str, witness: &MemberWitness) -> Vec<Json> {
        let mut versions = witness.exported.clone();
        versions.sort_by_key(|version| Reverse(rank(version)));
        let row = |(place, version): (usize, Json)| {
            let held = witness.facts.rows.get(&witness.facts.key).into_iter().flat_map(|row| &row.held);
            let dot = format!("{}:{}", text(&version, "origin"), text(&version, "seq"));
            let stored = held.into_iter().find(|it| it.dot.to_string() == dot);
            let author = stored.map(|it| self.cast.author(it)).unwrap_or_default();
            let excerpt = stored
                .filter(|it| kind(&version) == "value" && !it.deletes_history())
                .map(|it| value_text(&it.value));
            let excerpt = excerpt.unwrap_or_default();
            json!({ "member": id, "holds": kind(&version), "place": place, "version": version, "author": author, "excerpt": excerpt })
        };
        let mut rows = Vec::from_iter(versions.into_iter().enumerate().map(row));
        if witness.has_open_poll {
            rows[0]["open_poll"] = true.into();
        }
        rows
    }

    fn write_scenario(&self, client: &HttpClient, path: &Path, hides_values: bool) -> Result<(), CliFailure> {
        let silent = self.members.iter().filter(|(_, answer)| answer.is_err());
        let unknown = silent.map(|(member, _)| {
            format!("{} has not answered, so its versions and its clock are unknown.", text(member, "id"))
        });
        let mut options = ReplayOptions {
            element: self.element.map(<[u8]>::to_vec),
            hides_values,
            unknown: unknown.collect(),
        };
        let mut cast = self.cast.clone();
        if let Some(partition) = self.witnesses().find_map(|(_, witness)| witness.partition.clone()) {
            let all = witness::read(client, "/partitions", &[])?;
            let own = all.as_array().into_iter().flatten().filter(|it| text(it, "id") == partition);
            let holders = Vec::from_iter(
                own.flat_map(|it| it["replicas"].as_array().into_iter().flatten()).map(|it| text(it, "node")),
            );
            cast.names.retain(|name| holders.contains(name));
            options.unknown.push(
                "A placement rule covers the key. Only its replicas are played, because only they vote."
                    .to_owned(),
            );
        }
        let facts = replay::merged(&Vec::from_iter(self.witnesses().map(|(_, witness)| &witness.facts)));
        let story = facts
            .ok_or_else(|| "no member has answered".to_owned())
            .and_then(|it| replay::scenario(&it, &cast, &options));
        let story =
            story.map_err(|reason| CliFailure::Argument(format!("cannot write a scenario: {reason}")))?;
        let write = || {
            let mut output = OutputFile::create(path)?;
            output.file().write_all(story.as_bytes())?;
            output.finish()
        };
        write().map_err(|error| CliFailure::Io(path.display().to_string(), error))?;
        if !is_standard_stream(path) {
            eprintln!("\nplay it with: just sim scenario={}", path.display());
        }
        Ok(())
    }
}

/// The conflict resolution order: the version with the highest rank wins.
fn rank(version: &Json) -> (u64, u64, bool, u64, Reverse<u64>, String, u64) {
    let number = |name| version.get(name).and_then(Json::as_u64).unwrap_or(0);
    let is_deleted = version.get("deleted").and_then(Json::as_bool).unwrap_or(false);
    let (age, origin) = (Reverse(number("author_joined")), text(version, "origin"));
    (number("millis"), number("counter"), is_deleted, number("votes"), age, origin, number("seq"))
}

fn kind(version: &Json) -> &'static str {
    match version.get("deleted").and_then(Json::as_bool) {
        Some(true) => "tombstone",
        // No write has this timestamp.
        _ if version["millis"] == 0 && version["counter"] == 0 && version["causality"] != "" => "side note",
        _ => "value",
    }
}

fn table(rows: &[Json]) -> Result<(), CliFailure> {
    let head =
        ["MEMBER", "HOLDS", "WRITTEN", "TIMESTAMP", "VOTES", "AUTHOR JOINED", "DOT", "AUTHOR", "VALUE"];
    print_table(&head, rows, |row| {
        let poll = if row["open_poll"] == true { ", open poll" } else { "" };
        let mut cells = vec![text(row, "member"), text(row, "holds") + poll];
        if let Some(version) = row.get("version") {
            cells.extend([
                time_text(version.get("millis").and_then(Json::as_u64)),
                format!("{}.{}", text(version, "millis"), text(version, "counter")),
                text(version, "votes"),
                time_text(version.get("author_joined").and_then(Json::as_u64)),
                format!("{}:{}", text(version, "origin"), text(version, "seq")),
                text(row, "author"),
                text(row, "excerpt"),
            ]);
        }
        cells.resize(head.len(), String::new());
        cells
    })
}
