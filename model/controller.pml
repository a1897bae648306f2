/* What the controller does. Each step is one committed metadata batch. */

#define members (ctl.isr | ctl.elr)

/* ---- The partition's state (PartitionChange) ---- */

inline startEpoch(newLeader) {
  ctl.leader = newLeader;
  ctl.epoch++;
  leaderIsCurrent = false
}

inline renewEpoch() {
  if :: ctl.leader != NONE -> startEpoch(ctl.leader) :: else fi
}

/* The replicas in `lost` do not stay eligible. */
inline setIsr(newIsr, lost) {
  set = newIsr;
  eligible = (size(set) >= ctl.minIsr && ctl.slack == 0 && rule(ELR_ENDS_AT_MIN_ISR) -> 0 : members & ~set & ~(lost));
  leaderIsCurrent = leaderIsCurrent && set == ctl.isr && eligible == ctl.elr;
  ctl.isr = set;
  ctl.elr = eligible;
  if :: ctl.leader != NONE && !has(ctl.isr, ctl.leader) -> startEpoch(NONE) :: else fi
}

/* IsrAlteration, MinIsrChanges */
#define mayAlterIsr(l)                                                          \
  (ctl.leader == l && leaderIsCurrent && led[l].proposed != 0                   \
   && (led[l].proposed & fenced) == 0                                           \
   && (view[l].minIsr == ctl.minIsr || !rule(ISR_CHANGE_NEEDS_MIN_ISR)))

inline alterIsr(l) {
  printf("the controller commits the ISR that %d proposed\n", l);
  setIsr(led[l].proposed, 0)
}

/* ---- Brokers (BrokerTransitions) ---- */

inline fence(b) {
  printf("%d loses its lease and is fenced\n", b);
  fenced = fenced | only(b);
  setIsr(ctl.isr & ~only(b), 0)
}

inline unfence(b) {
  if :: rule(LEASE_NEEDS_METADATA) -> applyMetadata(b) :: else fi;
  printf("%d gets a new lease\n", b);
  fenced = fenced & ~only(b)
}

/* The process and its lease run on. */
inline unregister(b) {
  printf("%d is unregistered\n", b);
  setIsr(ctl.isr & ~only(b), only(b))
}

#define assignedLog(b) (has(replicas, b) * logs[b])

inline losePower(b) {
  printf("%d loses its log and registers again\n", b);
  setLog(b, 0);
  /* Durability does not cover a record whose last copy is destroyed. */
  committed = committed & (assignedLog(0) | assignedLog(1) | assignedLog(2) | assignedLog(3));
  readMustSee = readMustSee & committed;
  setIsr(ctl.isr & ~only(b), rule(LOSS_ENDS_ELIGIBILITY) * only(b));
  if
  :: ctl.leader != NONE && has(led[ctl.leader].proposed, b) && rule(JOIN_WITH_BROKER_EPOCH) ->
    leaderIsCurrent = false
  :: else
  fi;
  applyMetadata(b);
  if :: !rule(RESTART_NEEDS_METADATA) && b != 0 -> view[b].epoch = 0; view[b].leader = 0 :: else fi
}

/* ---- Elections (LeadershipHandovers, LeaderChoice, QuorumElection, LogComparison) ---- */

inline handOver() {
  printf("the controller takes the leadership from %d\n", ctl.leader);
  startEpoch(NONE)
}

#define leadsWithLease(l, unused) (leads(l) && !has(fenced, l))
#define isCandidate(b)                                        \
  (ctl.leader == NONE && has(replicas & ~fenced, b)           \
   && (those(leadsWithLease, 0) == 0 || !rule(ELECTION_AWAITS_LEADER)))

#define hasReported(f)     (view[f].epoch == ctl.epoch || !rule(REPORT_AFTER_STOPPING))
#define reportsPrefix(f, b) (hasReported(f) && within(logs[f], logs[b]))
#define reportsNoMore(f, b) \
  (hasReported(f) && (lastEpoch[f] < lastEpoch[b] || lastEpoch[f] == lastEpoch[b] && logs[f] <= logs[b]))

inline electAlone(b) {
  ctl.isr = only(b);
  ctl.elr = 0;
  startEpoch(b)
}

inline electCleanly(b) {
  set = those(reportsNoMore, b) & members;
  if
  :: ctl.slack == 0 && has((ctl.isr != 0 -> ctl.isr : ctl.elr), b) ||
     ctl.slack > 0 && has(set, b) && (size(set) > ctl.slack || !rule(ELECTION_COVERS_SLACK)) ->
    printf("the controller elects %d\n", b);
    setIsr(ctl.isr | only(b), 0);
    startEpoch(b)
  :: size(members) <= ctl.slack &&
     within((rule(COMPARISON_NEEDS_ALL) -> replicas : replicas & ~fenced), those(reportsPrefix, b)) ->
    printf("the controller elects %d by comparing logs\n", b);
    electAlone(b)
  :: else
  fi
}

/* ---- Configs and assignments (ConfigEffects, CommitSwitch, PartitionReassignment) ---- */

inline setMinIsr(value) {
  ctl.minIsr = value;
  printf("min ISR becomes %d\n", ctl.minIsr);
  if :: rule(LOWER_MIN_ISR_ENDS_ELR) -> setIsr(ctl.isr, 0) :: else fi
}

inline toggleUnclean() {
  ctl.allowsUnclean = !ctl.allowsUnclean;
  printf("unclean.leader.election.enable becomes %d\n", ctl.allowsUnclean)
}

inline switchCommitRule() {
  if :: ctl.slack == 0 -> ctl.slack = 1 :: else -> ctl.draining = !ctl.draining fi;
  printf("the topic has quorum commit, with draining=%d\n", ctl.draining);
  renewEpoch()
}

#define isDrained(l)                                                             \
  (view[l].epoch == ctl.epoch && within(led[l].inherited, led[l].hw)             \
   && (those(lacksHw, l) & maximalIsr(l, true)) == 0)

inline finishDraining(l) {
  if
  :: size(ctl.isr) >= ctl.minIsr && (isDrained(l) || !rule(SWITCH_AWAITS_LEADER)) ->
    printf("the topic has the ISR rule\n");
    ctl.slack = 0;
    ctl.draining = false;
    ctl.elr = 0;
    renewEpoch()
  :: else
  fi
}

/* A reassignment is adding the first ADDING brokers. One that leads steps down before it is dropped. */
#define adding (replicas & (only(ADDING) - 1))
#define mayCancel                                                            \
  (adding != 0 && !has(adding, ctl.leader)                                   \
   && (size(members) > ctl.slack && (members & adding) == 0                  \
      || size(members & ~adding) >= ctl.minIsr + ctl.slack || !rule(CANCEL_KEEPS_COPIES)))

inline cancelReassignment() {
  printf("the reassignment is canceled\n");
  setIsr(ctl.isr & ~adding, adding);
  replicas = replicas & ~adding;
  renewEpoch()
}

/* ---- Successors from outside ISR and ELR (LeaderElection, DelayedTopicCreations) ---- */

/*
 * The exception to the promises: an old leader still has the followers that a commit needs, all of
 * them among `silent`. The controller goes ahead then. The model does not, so that it checks every
 * other case; removing SILENT_REPLICAS_EXCEPTED shows what happens in this one.
 */
hidden byte isExcepted;
inline findException(silent) {
  isExcepted = false;
  for (each : 0 .. BROKERS - 1) {
    set = those(follows, each) & (silent) | only(each);
    isExcepted = isExcepted || rule(SILENT_REPLICAS_EXCEPTED) && leads(each) &&
      !view[each].allowsUnclean && view[each].isr != only(each) &&
      size(view[each].isr) >= view[each].minIsr && suffices(each, set, true, true, true)
  }
}

inline startHistory() {
  historyStart = ctl.epoch;
  committed = 0
}

/* It waits for no follower, so one whose metadata lags is as silent as a fenced one. */
inline electUncleanly(b) {
  findException(fenced | rule(LAGGING_REPLICAS_EXCEPTED) * replicas);
  if
  :: !isExcepted && (ctl.slack > 0 || within(members, fenced)) ->
    printf("the controller elects %d uncleanly\n", b);
    electAlone(b);
    startHistory()
  :: else
  fi
}

/* Epochs go on counting here, so that an epoch stands for the pair of topic id and leader epoch. */
inline deleteTopic() {
  printf("the topic is deleted\n");
  replicas = 0; ctl.isr = 0; ctl.elr = 0;
  startEpoch(NONE);
  topicStart = ctl.epoch
}

#define missesDeletion(f, unused) (f < BROKERS && view[f].epoch < topicStart)
#define mayCreateTopic(b)                     \
  (replicas == 0 && !has(fenced, b)           \
   && (within(those(missesDeletion, 0), fenced) || !rule(CREATION_AWAITS_BROKERS)))

inline createTopic(b) {
  findException(fenced);
  if
  :: !isExcepted ->
    printf("the topic is created again, with leader %d\n", b);
    replicas = only(BROKERS) - 1;
    ctl.isr = replicas & ~fenced;
    startEpoch(b);
    startHistory()
  :: else
  fi
}
