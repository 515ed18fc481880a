use bytes::BytesMut;

use super::packed::{ListShape, PackedList};
use super::reply::{Protocol, RedisReply};

#[test]
fn a_packed_list_has_the_encoding_and_the_size_of_its_tree() {
    use ListShape::*;
    for shape in [Names, Values, Members, Fields, Scores, ScorePairs] {
        for elements in [&[][..], &[("b", "1.5"), ("", "2"), ("a\r\n", "inf")]] {
            let mut list = PackedList::new(shape);
            for (name, value) in elements {
                let name = if shape == Values { "" } else { name };
                let value = if matches!(shape, Names | Members) { "" } else { value };
                list.push(name.as_bytes(), value.as_bytes());
            }
            let packed = RedisReply::Array(vec![list.into()]);
            let tree = packed.clone().unpacked();
            assert!(packed != tree && packed.size() == tree.size(), "{shape:?}");
            for protocol in [Protocol::Resp2, Protocol::Resp3] {
                let [one, other] = [&packed, &tree].map(|reply| {
                    let mut bytes = BytesMut::new();
                    reply.encode(protocol, &mut bytes);
                    bytes
                });
                assert_eq!(one, other, "{shape:?} in {protocol:?}");
            }
        }
    }
}
