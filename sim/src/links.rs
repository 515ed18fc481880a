//! Model of the links between nodes.

pub use reknit_actor_sim::parts::links::*;

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use reknit::internals::protocol::Message;
    use reknit::internals::protocol::wire::codec::{self, Assembler};
    use reknit::internals::protocol::wire::message::Refuse;

    use super::*;

    #[test]
    fn the_wire_rejects_every_damaged_frame() {
        let network = NetworkModel { corrupt: 1.0, ..NetworkModel::default() };
        let mut links = SimLinks::new(&network, &["a", "b"].map(str::to_owned), 7);
        let frame =
            codec::encode(&Message::Refuse(Refuse { reason: "because".into() }), 1).unwrap().remove(0);

        for n in 0..2_000 {
            let [arrival, _] = links.transmit(Duration::from_secs(n), 0, 1, frame.clone());
            let arrived = arrival.unwrap().frame;
            // An even number of flips may hit the same bit, which leaves the frame intact.
            assert!(Assembler::default().push(arrived.clone()).is_err() || arrived == frame);
        }
    }
}
