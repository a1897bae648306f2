/*
 * One partition: its controller, its replicas and their clients. docs/internals/model.md gives the bounds and
 * what is left out, and ./check runs it. Comments name the classes that each step stands for.
 *
 * Sets of brokers are bit masks. So are logs: records are numbered in the order of their appends,
 * and a log is the set of its records. There is no network. A broker that is cut off, frozen or
 * dead is one that takes no step, and a delayed Fetch is one on which the leader acts later.
 */
#include "options.pml"

#define NONE           MAX_BROKERS
#define only(n)        (1 << (n))
#define has(set, n)    (((set) >> (n)) & 1)
#define within(a, b)   (((a) & ~(b)) == 0)
#define size(set)      (has(set, 0) + has(set, 1) + has(set, 2) + has(set, 3))
#define first(set)     ((set) & -(set))
#define isPrefix(a, b) (within(a, b) && (a == b || first(b & ~a) > a))
#define those(is, x)   (is(0, x) | is(1, x) << 1 | is(2, x) << 2 | is(3, x) << 3)

/* ---- State ---- */

typedef Metadata {
  byte epoch, leader, isr, elr, minIsr, slack;
  bit draining, allowsUnclean
}

typedef Leadership {
  byte inherited;               /* the log at the start of the epoch, with the epoch marker */
  byte hw;                      /* the records below the high watermark */
  byte proposed;                /* the ISR in flight to the controller, or 0 */
  byte fetched[MAX_BROKERS]     /* each follower's log, as of its last Fetch */
}

Metadata ctl;                   /* what the controller has committed */
byte replicas;
byte fenced;                    /* any other broker may hold a lease */
byte topicStart;                /* the first epoch of this topic id */
bit leaderIsCurrent;            /* the leader knows the partition epoch */

Metadata view[MAX_BROKERS];     /* what each broker has applied */
Leadership led[MAX_BROKERS];
byte logs[MAX_BROKERS];
byte lastEpoch[MAX_BROKERS];    /* the epoch of the log's last record */
byte records, epochOf[8];

byte reader = NONE;             /* the leader at which a fresh read waits */
byte echoed;                    /* who has echoed that read's round */

/* What only the properties and the bounds use. */
byte committed;                 /* acknowledged with acks=all, and visible to consumers */
byte historyStart;              /* the epoch of the last unclean election or recreation */
byte newestLed;                 /* the highest epoch in which a broker has begun to lead */
byte late;                      /* records that reached a leader after its successor had begun */
byte readMustSee;
bit readIsLate;
byte writesLeft, eventsLeft;

/* Temporaries of one step. */
hidden byte each, set, record, eligible, source;

#define leads(b)       (view[b].leader == b)
#define isDeposed(b)   (view[b].epoch < newestLed)
#define follows(f, l)  (f != l && view[f].leader == l && view[f].epoch == view[l].epoch)

/* ---- Properties ---- */

/* The current leader has every committed record. */
inline checkDurability() {
  require(DURABILITY,
    ctl.leader == NONE || view[ctl.leader].epoch != ctl.epoch || within(committed, logs[ctl.leader]))
}

/* All leaders commit prefixes of one sequence. */
inline checkOrdering(prefix) {
  require(ORDERING, isPrefix(prefix, committed) || isPrefix(committed, prefix))
}

/* A fresh read sees all that was committed when it arrived, and no successor had begun by then. */
inline checkFreshness(seen) {
  require(FRESHNESS, within(readMustSee, seen) && !readIsLate)
}

/* No leader acknowledges a write that arrived after its successor had begun. */
inline checkSingleWriter(acknowledged) {
  require(SINGLE_WRITER, (acknowledged & late) == 0)
}

#include "replica.pml"
#include "controller.pml"

/* ---- Every step that can happen to broker b, in any order ---- */

#define step(guard, action)        d_step { guard -> action; checkDurability() }
#define event(kind, guard, action) step(kind && eventsLeft > 0 && guard, eventsLeft--; action)

proctype Broker(byte b) {
  do
  :: step(reader == b && hasFreshHw(b),              respondToRead(b))
  :: step(leads(b) && reader == NONE && isBehind(b), receiveRead(b))
  :: step(leads(b) && led[b].hw != logs[b],          commit(b))
  :: step(leads(b) && writesLeft > 0 && mayServe(b), produce(b))
  :: step(mayFetch(b),                               fetch(b))
  :: step(reader != NONE && mayEcho(b),              echo(b))
  :: step(true,                                      applyMetadata(b))
  :: step(isCandidate(b),                            electCleanly(b))
  :: step(isCandidate(b) && ctl.allowsUnclean,       electUncleanly(b))
  :: step(mayAlterIsr(b),                            alterIsr(b))
  :: step(mayAlterIsr(b),                            alterIsr(b); receiveIsr(b))
  :: step(ctl.leader == b && ctl.draining,           finishDraining(b))
  :: event(FENCE,      !has(fenced, b),              fence(b))
  :: event(FENCE,      has(fenced, b),               unfence(b))
  :: event(HANDOVER,   ctl.leader == b,              handOver())
  :: event(PROPOSE,    mayPropose(ctl.leader, b),    propose(b))
  :: event(POWER_LOSS, true,                         losePower(b))
  :: event(UNREGISTER, has(members, b),              unregister(b))
  :: event(FORCE,      isCandidate(b),               electUncleanly(b))
  :: event(RECREATE,   mayCreateTopic(b),            createTopic(b))
  od
}

proctype Operator() {
  do
  :: event(SET_MIN_ISR, ctl.minIsr < size(replicas),   setMinIsr(ctl.minIsr + 1))
  :: event(SET_MIN_ISR, ctl.minIsr > 1,                setMinIsr(ctl.minIsr - 1))
  :: event(SWITCH,      (ctl.slack > 0 || ctl.isr == replicas), switchCommitRule())
  :: event(SET_UNCLEAN, true,                          toggleUnclean())
  :: event(ADDING,      mayCancel,                     cancelReassignment())
  :: event(RECREATE,    replicas != 0,                 deleteTopic())
  od
}

/* Broker 0 leads, and the first ISR_SIZE brokers are in sync. */
init {
  byte b;
  atomic {
    readOptions();
    writesLeft = WRITES;
    eventsLeft = EVENTS;
    replicas = only(BROKERS) - 1;
    ctl.isr = only(ISR_SIZE) - 1;
    ctl.minIsr = MIN_ISR;
    ctl.slack = SLACK;
    leaderIsCurrent = true;
    for (b : 0 .. MAX_BROKERS - 1) {
      if
      :: b < BROKERS -> copyMetadata(b); run Broker(b)
      :: else -> view[b].leader = NONE
      fi
    }
    run Operator()
  }
}
