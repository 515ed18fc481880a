//! Random commands for collections, which `redis` sends to a node and to a real Redis.

use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

/// `a|b` is one of its parts, `_` joins words, and a word that ends with `?` may be missing. [`WORDS`] has the others.
const TEMPLATES: &str = "HSET H M V, HSET H M V M V M V?, HMSET H M V M I, HSETNX H M V, HGET|HEXISTS|HSTRLEN H M, \
    HMGET|HDEL H M M?, HGETALL|HKEYS|HVALS|HLEN H, HINCRBY H M I, HINCRBYFLOAT H f|a 0.5|-1.25|1e2|x|inf, \
    HSCAN H 0|0|x MATCH_a*? COUNT_1000 NOVALUES?, HRANDFIELD H 0|100|x WITHVALUES?, \
    SADD S M M M M?, SADD S M, SREM|SMISMEMBER S M M?, SISMEMBER S M, SCARD|SMEMBERS S, SMOVE S S M, \
    SUNION|SINTER|SDIFF S S S?, SUNIONSTORE|SINTERSTORE|SDIFFSTORE S S S?, SINTERCARD C S S LIMIT_I?, \
    SSCAN S 0 MATCH_a*? COUNT_1000, SPOP S 0|100|-1, SRANDMEMBER S 0|100|x, \
    ZADD Z F M F M F M, ZADD Z F M F M F M, ZADD Z O? O? F M F_M?, ZINCRBY Z F M, ZREM|ZMSCORE Z M M?, ZSCORE Z M, ZCARD Z, \
    ZRANK|ZREVRANK Z M WITHSCORE?, ZCOUNT|ZREMRANGEBYSCORE Z B B, ZREMRANGEBYRANK Z I I, ZRANGE|ZREVRANGE Z I I REV? W?, \
    ZRANGE Z 0 -1 W, ZRANGE Z B B BYSCORE REV? LIMIT_I_I? W?, ZRANGEBYSCORE|ZREVRANGEBYSCORE Z B B W? LIMIT_I_I?, \
    ZRANGESTORE Z Z I I BYSCORE? REV?, ZADD lex 0 M 0 M 0 M, ZLEXCOUNT|ZREMRANGEBYLEX lex N N, \
    ZRANGEBYLEX|ZREVRANGEBYLEX lex N N LIMIT_I_I?, ZRANGE lex N N BYLEX REV? W?, ZPOPMIN|ZPOPMAX Z I?, \
    BZPOPMIN|BZPOPMAX Z Z? T, ZMPOP|BZMPOP_T C Z Z MIN|max COUNT_I?, ZDIFF|ZDIFFSTORE_Z C Z Z|S W?, \
    ZUNION|ZINTER|ZUNIONSTORE_Z|ZINTERSTORE_Z C Z Z|S WEIGHTS_2_0.5? AGGREGATE_MIN|AGGREGATE_max? W?, \
    ZINTERCARD C Z Z|S LIMIT_I?, ZSCAN lex 0 COUNT 1000, ZRANDMEMBER Z 0|100 W?, \
    LPUSH|RPUSH L V V V V?, LPUSH|RPUSH L I I I, LPUSHX|RPUSHX L V, LPOP|RPOP L I?, LLEN L, LINDEX L I, LSET L I V, \
    LRANGE|LTRIM L I I, LRANGE L 0 -1, LREM L I V, LINSERT L BEFORE|after|E V V, LPOS L V RANK_I? COUNT_I? MAXLEN_I?, \
    LMOVE L L E E, RPOPLPUSH L L, BLMOVE L L E E T, BRPOPLPUSH L L T, BLPOP|BRPOP L L? T, LMPOP|BLMPOP_T C L L E COUNT_I?, \
    SORT L|S|Z ALPHA? DESC? LIMIT_I_I? GET_#? GET_h*->a? STORE_L?, SORT l1|z1 BY h*->f|k* DESC? GET_k*?, \
    SORT lex BY none DESC? LIMIT_I_I?, \
    XADD X NOMKSTREAM? MAXLEN_I|MINID_D? D|5-*|9-* M V M?, XADD X 3-*|5-* M V, XLEN X, XDEL X D D?, \
    XRANGE|XREVRANGE X R R COUNT_I?, XRANGE X - +, XTRIM X MAXLEN_I|MINID_D|MAXLEN_=_2 LIMIT_1?, \
    XREAD COUNT_I? STREAMS X X D|$|+ D, XSETID X D ENTRIESADDED_I? MAXDELETEDID_D?, XINFO STREAM X FULL?, \
    TYPE|TTL|PERSIST|DEL|EXISTS|GET|STRLEN|GETDEL K, TTL K, EXPIRE K 5000|9000|0 NX|XX?, RENAME|RENAMENX K K, \
    COPY K K REPLACE?, MOVE K 1, MGET K K, SET K V KEEPTTL|NX|GET?, INCR K, DBSIZE, KEYS *, \
    SCAN 0 COUNT 1000 TYPE hash|set|zset|list|stream|string";

/// Keys of each type, then members, values, integers, scores, and bounds of scores, names and ids.
const WORDS: [(&str, &str); 19] = [
    ("H", "h1|h1|h1|h2|h2|K"),
    ("S", "s1|s1|s1|s2|s2|K"),
    ("Z", "z1|z1|z1|z2|z2|K"),
    ("L", "l1|l1|l1|l2|l2|K"),
    ("X", "x1|x1|x1|x2|x2|K"),
    ("K", "h2|s2|z2|l2|x2|k1||/a"),
    ("M", "a|b|c|ab|1|2|10||ä|LONGa|LONGb"),
    ("V", "a|b|1|2|-7|1.5|"),
    ("I", "0|0|1|1|2|3|-1|-1|-2|-3|100|-100|x"),
    ("F", "0|1|1|2|3|-1|0.5|-2.25|1e3|inf|-inf|nan"),
    ("B", "-inf|-inf|+inf|+inf|(1|(0|(inf|F|F"),
    ("N", "-|-|+|+|[a|(a|[b|(c|[|(1|[LONGa|(LONGb|a"),
    ("D", "0|1|2-1|3|3-1|5-0|5-2|7|x"),
    ("R", "-|+|D|(3-0|(5|(0-0"),
    ("C", "2|2|2|2|2|2|0|1|9"),
    ("O", "NX|XX|GT|lt|CH|INCR"),
    ("E", "LEFT|right"),
    ("T", "0.001|0.001|0.001|-1|x"),
    ("W", "WITHSCORES"),
];

/// The commands whose replies have no order.
pub const UNORDERED: &str = "KEYS SCAN HGETALL HKEYS HVALS HSCAN HRANDFIELD SMEMBERS SUNION SINTER SDIFF SSCAN SPOP \
    SRANDMEMBER ZSCAN ZRANDMEMBER";

pub fn command(rng: &mut ChaCha8Rng) -> Vec<String> {
    let template = *Vec::from_iter(TEMPLATES.split(", ")).choose(rng).unwrap();
    template.split(' ').flat_map(|word| fill(rng, word)).collect()
}

fn fill(rng: &mut ChaCha8Rng, word: &str) -> Vec<String> {
    if word.ends_with('?') && rng.random() {
        return Vec::new();
    }
    let chosen = *Vec::from_iter(word.trim_end_matches('?').split('|')).choose(rng).unwrap();
    let expand = |part: &str| match WORDS.iter().find(|(name, _)| *name == part) {
        Some((_, choices)) => fill(rng, choices),
        // These names differ only after the part that fits into a key.
        None => vec![part.replace("LONG", &"b".repeat(260))],
    };
    chosen.split('_').flat_map(expand).collect()
}
