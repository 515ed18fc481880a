use super::*;
use crate::api::testbed::Bed;

fn write(number: usize) -> KeyedWrite {
    KeyedWrite { name: (number as u128).to_be_bytes(), fingerprint: [0; 16] }
}

/// The answer to a request, `None` if it is executed, or its error. An execution ends with `end`.
fn send(table: &AnswerTable, clock: &dyn Clock, number: usize, end: WriteEnd) -> Result<Option<Bytes>, Code> {
    match table.start(write(number), clock).map_err(|problem| problem.code())? {
        WriteStart::Answered(answer) => Ok(Some(answer)),
        WriteStart::New(mut running) => {
            running.end = end;
            Ok(None)
        }
    }
}

#[tokio::test(start_paused = true)]
async fn only_a_refused_write_runs_again_within_ten_minutes() {
    let clock = Bed::new().clock;
    let table = AnswerTable::default();
    let done = Bytes::from_static(b"done");
    let ends = [WriteEnd::Answered(done.clone()), WriteEnd::Unknown, WriteEnd::Refused];
    let send_all = || [0, 1, 2].map(|number| send(&table, &*clock, number, ends[number].clone()));
    let running = table.start(write(3), &*clock);

    assert_eq!(send_all(), [Ok(None), Ok(None), Ok(None)]);
    tokio::time::advance(REMEMBERED_FOR).await;
    assert_eq!(send_all(), [Ok(Some(done)), Err(Code::AnswerLost), Ok(None)]);
    tokio::time::advance(Duration::from_secs(1)).await;
    assert_eq!(send_all(), [Ok(None), Ok(None), Ok(None)]);
    assert_eq!(send(&table, &*clock, 3, WriteEnd::Refused), Err(Code::Busy), "a running write stays");
    drop(running);
    assert_eq!(send(&table, &*clock, 3, WriteEnd::Refused), Err(Code::AnswerLost));
}

#[tokio::test(start_paused = true)]
async fn no_limit_lets_a_write_run_twice() {
    let clock = Bed::new().clock;
    let table = AnswerTable::default();
    let large = Bytes::from(vec![b'x'; ANSWERS_BYTES_MAX / 4]);
    for number in 0..5 {
        assert_eq!(send(&table, &*clock, number, WriteEnd::Answered(large.clone())), Ok(None));
    }
    for number in 5..WRITES_MAX {
        table.end(write(number), WriteEnd::Unknown, clock.now().mono + REMEMBERED_FOR);
    }

    let repeat = |number| send(&table, &*clock, number, WriteEnd::Unknown).map(|answer| answer.is_some());
    assert_eq!([0, 1, WRITES_MAX].map(repeat), [Err(Code::AnswerLost), Ok(true), Err(Code::Busy)]);
    tokio::time::advance(REMEMBERED_FOR * 2).await;
    assert_eq!(repeat(WRITES_MAX), Ok(false));
    assert_eq!(table.lock().bytes, 0);
}
