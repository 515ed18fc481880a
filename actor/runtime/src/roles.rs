//! Several kinds of actors in one cluster.

use crate::{Actor, Input, Output};

/// Declares an actor that is one of several kinds, and the settings that choose the kind.
///
/// ```text
/// roles! {
///     pub enum Node: Role { Primary(Primary), Replica(Replica) }
/// }
/// ```
///
/// This declares two enums with the same variants. `Node` holds an actor and implements [`Actor`]. `Role` is its
/// [`Actor::Config`] and holds the settings of that kind, which must be `Clone`. All kinds have the same types of
/// messages, requests and replies. The example `replicas` of `reknit-actor-sim` uses it.
#[macro_export]
macro_rules! roles {
    ($(#[$meta:meta])* $vis:vis enum $name:ident: $config:ident { $($role:ident($actor:ty)),+ $(,)? }) => {
        $(#[$meta])*
        #[allow(missing_docs, clippy::large_enum_variant)]
        $vis enum $name { $($role($actor)),+ }

        /// The kind of an actor, with its settings.
        #[derive(Clone)]
        #[allow(missing_docs)]
        $vis enum $config { $($role(<$actor as $crate::Actor>::Config)),+ }

        impl $crate::Actor for $name {
            type Config = $config;
            $crate::roles!(@types $($actor),+);

            fn open(start: $crate::Start<$config>) -> ::core::result::Result<Self, $crate::Fatal> {
                let $crate::Start { id, peers, config, disk, seed, now } = start;
                match config {
                    $($config::$role(config) => {
                        $crate::Actor::open($crate::Start { id, peers, config, disk, seed, now }).map($name::$role)
                    })+
                }
            }

            fn handle(&mut self, now: $crate::Now, input: $crate::Input<Self>) -> ::core::result::Result<(), $crate::Fatal> {
                match self { $($name::$role(actor) => $crate::Actor::handle(actor, now, $crate::parts::input_as(input))),+ }
            }

            fn flush(&mut self, now: $crate::Now) -> ::core::result::Result<Vec<$crate::Output<Self>>, $crate::Fatal> {
                match self { $($name::$role(actor) => $crate::Actor::flush(actor, now).map($crate::parts::outputs_as)),+ }
            }

            fn next_wakeup(&self) -> Option<$crate::Instant> {
                match self { $($name::$role(actor) => $crate::Actor::next_wakeup(actor)),+ }
            }

            fn peers_changed(&mut self, now: $crate::Now, peers: Vec<$crate::NodeId>) -> ::core::result::Result<(), $crate::Fatal> {
                match self { $($name::$role(actor) => $crate::Actor::peers_changed(actor, now, peers)),+ }
            }
        }
    };
    (@types $first:ty $(, $other:ty)*) => {
        type Message = <$first as $crate::Actor>::Message;
        type Request = <$first as $crate::Actor>::Request;
        type Reply = <$first as $crate::Actor>::Reply;
    };
}

/// The same input for another kind of actor.
pub fn input_as<A: Actor, B: Actor<Message = A::Message, Request = A::Request>>(input: Input<A>) -> Input<B> {
    match input {
        Input::Tick => Input::Tick,
        Input::Message { from, message } => Input::Message { from, message },
        Input::Request { id, request } => Input::Request { id, request },
    }
}

/// The same outputs of another kind of actor.
pub fn outputs_as<A: Actor, B: Actor<Message = A::Message, Reply = A::Reply>>(
    outputs: Vec<Output<A>>,
) -> Vec<Output<B>> {
    let convert = |output| match output {
        Output::Send { to, message } => Output::Send { to, message },
        Output::Reply { id, reply } => Output::Reply { id, reply },
        Output::Event(event) => Output::Event(event),
        Output::Stop => Output::Stop,
    };
    outputs.into_iter().map(convert).collect()
}
