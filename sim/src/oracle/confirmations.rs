//! The confirmations on which a node drops its replica.
//!
//! A peer may find a record corrupt while its confirmation is under way. No message can overtake that for certain, so `DROP`
//! does not blame the node for this key. A record that was found corrupt before the answer is no excuse.

use std::collections::{BTreeMap, BTreeSet};

use reknit::internals::model::Key;
use reknit::internals::node::Event;
use reknit::internals::protocol::Message;

/// The last question of each node about one group of keys.
#[derive(Debug, Default)]
pub(super) struct HandoffAnswers {
    questions: BTreeMap<String, HandoffQuestion>,
    /// The damaged records that their nodes have not logged yet. A disk shows a finding one sync before the log does.
    unlogged: BTreeSet<(String, Key)>,
}

#[derive(Debug, Default)]
struct HandoffQuestion {
    number: u64,
    answered_by: BTreeSet<String>,
    /// The texts of the `record-corrupt` events that followed an answer.
    corrupt_since: Vec<String>,
}

impl HandoffAnswers {
    /// A node sends a message.
    pub fn sent(&mut self, from: &str, message: &Message) {
        match message {
            Message::Handshake(told) | Message::LeveledHandshake(told, _) if told.question == 0 => {}
            Message::Handshake(told) | Message::LeveledHandshake(told, _) if told.answer => {
                self.asked(from, told.question)
            }
            Message::Handshake(told) | Message::LeveledHandshake(told, _) => {
                self.answered(from, told.question)
            }
            _ => {}
        }
    }

    fn asked(&mut self, node: &str, number: u64) {
        let last = self.questions.entry(node.to_owned()).or_default();
        if last.number != number {
            *last = HandoffQuestion { number, ..HandoffQuestion::default() };
        }
    }

    fn answered(&mut self, node: &str, number: u64) {
        for question in self.questions.values_mut().filter(|question| question.number == number) {
            question.answered_by.insert(node.to_owned());
        }
    }

    /// A record of a node is damaged.
    pub fn corrupted(&mut self, node: &str, key: &Key) {
        self.unlogged.insert((node.to_owned(), key.clone()));
    }

    /// A node logs an event.
    pub fn logged(&mut self, node: &str, event: &Event) {
        if event.name == "record-corrupt" {
            self.unlogged.retain(|(owner, key)| owner != node || !names(&event.text, key));
            for question in self.questions.values_mut().filter(|question| question.answered_by.contains(node))
            {
                question.corrupt_since.push(event.text.clone());
            }
        }
    }

    /// Whether a peer has found the key corrupt after it had answered the node's last question.
    pub fn is_outdated(&self, node: &str, key: &Key) -> bool {
        let Some(question) = self.questions.get(node) else { return false };
        question.corrupt_since.iter().any(|text| names(text, key))
            || question.answered_by.iter().any(|peer| self.unlogged.contains(&(peer.clone(), key.clone())))
    }
}

fn names(text: &str, key: &Key) -> bool {
    text.contains(&format!("the record of {key} fails"))
}

#[cfg(test)]
mod tests {
    use reknit::internals::protocol::outbox::Level;

    use super::*;

    #[test]
    fn only_a_finding_after_the_answer_to_the_last_question_excuses_its_key() {
        let text = "the record of k fails its checksum".into();
        let found = Event { level: Level::Warn, name: "record-corrupt", text };
        let excused =
            |all: &HandoffAnswers| ["k", "l"].map(|key| all.is_outdated("a", &Key::from_path(key).unwrap()));
        let mut all = HandoffAnswers::default();

        all.corrupted("b", &Key::from_path("k").unwrap());
        all.asked("a", 1);
        all.logged("b", &found);
        all.answered("b", 1);
        all.logged("c", &found);
        assert_eq!(excused(&all), [false, false]);

        all.logged("b", &found);
        assert_eq!(excused(&all), [true, false]);

        all.asked("a", 2);
        all.answered("b", 1);
        all.logged("b", &found);
        assert_eq!(excused(&all), [false, false]);
    }
}
