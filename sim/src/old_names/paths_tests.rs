//! Fails to compile if an old path is gone.
#![allow(unused_imports, reason = "the imports are the test")]

use crate::args::Command as _;
use crate::check::clock::{judge as _, judge_far as _};
use crate::check::conv::{agree as _, differences as _};
use crate::check::dot::{fits as _, fits_written as _};
use crate::check::dur::{holders as _, holds as _, lost_write as _};
use crate::check::facts::Written as _;
use crate::check::hist::Histories as _;
use crate::check::idx::judge as _;
use crate::check::memb::{
    Minds as _, Sayings as _, Table as _, Truth as _, calm_after as _, death_noticed_within as _, judge as _,
    judge_death as _, return_noticed_within as _, table as _,
};
use crate::check::merk::judge as _;
use crate::check::noinv::Submitted as _;
use crate::check::nores::{may_be_hidden as _, resurrected as _};
use crate::check::ord::{Fall as _, Rank as _, fall as _};
use crate::check::repl::judge as _;
use crate::check::sib::{Siblings as _, saw as _};
use crate::check::{covered as _, members as _, named as _};
use crate::disks::{AtSync as _, Fails as _, Image as _, Powered as _};
use crate::ghost::{Ghost as _, OpId as _, VIOLATIONS_MAX as _};
use crate::kills::{Kill as _, hunt as _, table as _};
use crate::links::{Arrival as _, Links as _};
use crate::members::figures::{Plan as _, Spread as _};
use crate::members::world::{Setup as _, Watched as _, World as _};
use crate::panics::caught as _;
use crate::plan::dice::{Dice as _, readable as _};
use crate::plan::kinds::Kind as _;
use crate::plan::{LIFE as _, life as _, life_with as _};
use crate::random::Moment as _;
use crate::report::Ladder as _;
use crate::report::recording::{Asked as _, Fate as _, Flight as _, Happening as _, Held as _, Shown as _};
use crate::run::{Options as _, Outcome as _, Verdict as _, World as _, files_of as _, hex as _, just as _};
use crate::scenario::figures::quirks as _;
use crate::scenario::line::{
    Complaint as _, Keys as _, Line as _, Word as _, numbered as _, range_of as _, show_word as _, words as _,
};
use crate::scenario::parse::{all_stories as _, is_story as _, stories_in as _};
use crate::scenario::stage::{Power as _, Stage as _};
use crate::scenario::verbs::{BOUNDARIES as _, OFFSET_MAX as _};
use crate::scenario::{Network as _, Place as _};
use crate::sweep::{Failure as _, Stories as _};
use crate::trace::{Event as _, Fact as _, Watch as _};
use crate::world::asks::{Expected as _, delete as _, get as _, put as _, shown as _, status as _};
use crate::world::fast::play as _;
use crate::world::full::play as _;
use crate::world::settings::quiet_bound as _;
use crate::world::stage::{Birth as _, Stage as _};
use crate::world::{Ending as _, Played as _, Stage as _, State as _, dies_after as _};
