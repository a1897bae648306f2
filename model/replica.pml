/* What a broker does. It decides by its own view of the metadata, however old that is. */

#define hasLease(l)  (!has(fenced, l) || !rule(LEASE_EXPIRES))

/*
 * Whether the brokers in `set` include those that a commit needs (IsrState, CommitQuorum). Commits
 * and rounds share the test. The arguments after `set` are its parts, which a check can remove.
 */
#define maximalIsr(l, withProposed) (view[l].isr | (withProposed -> led[l].proposed : 0))
#define suffices(l, set, withProposed, withSlack, withDraining)                                  \
  ((view[l].slack > 0 && !(view[l].draining && withDraining)                                     \
      || within(maximalIsr(l, withProposed), set))                                               \
   && (view[l].slack == 0                                                                        \
      || size(view[l].isr & set) >= view[l].minIsr                                               \
         && (size((maximalIsr(l, withProposed) | view[l].elr) & ~set) <= view[l].slack || !withSlack)))

#define mayUseRounds(l)                                                  \
  ((size(view[l].isr) >= view[l].minIsr || !rule(ROUND_NEEDS_MIN_ISR))   \
   && (view[l].isr != only(l) || !rule(ROUND_NEEDS_A_FOLLOWER))          \
   && (!view[l].allowsUnclean || !rule(UNCLEAN_TOPIC_NEEDS_LEASE)))

/* ---- Metadata (ReplicaRoles) ---- */

inline copyMetadata(b) {
  view[b].epoch = ctl.epoch;
  view[b].leader = (has(replicas, b) -> ctl.leader : NONE);
  /* Only a leader uses the rest. Clearing it elsewhere saves states. */
  view[b].isr = leads(b) * ctl.isr;
  view[b].elr = leads(b) * ctl.elr;
  view[b].minIsr = leads(b) * ctl.minIsr;
  view[b].slack = leads(b) * ctl.slack;
  view[b].draining = leads(b) * ctl.draining;
  view[b].allowsUnclean = leads(b) * ctl.allowsUnclean
}

inline setLog(b, content) {
  logs[b] = content;
  lastEpoch[b] = 0;
  for (each : 0 .. records - 1) { lastEpoch[b] = (has(logs[b], each) -> epochOf[each] : lastEpoch[b]) }
}

inline append(l) {
  record = only(records);
  epochOf[records] = view[l].epoch;
  records++;
  setLog(l, logs[l] | record)
}

inline endRead() {
  reader = NONE; echoed = 0; readMustSee = 0; readIsLate = false
}

inline applyMetadata(b) {
  printf("%d applies the metadata of epoch %d\n", b, ctl.epoch);
  if :: view[b].epoch < topicStart || !has(replicas, b) -> setLog(b, 0) :: else fi;
  if
  :: view[b].epoch != ctl.epoch ->
    copyMetadata(b);
    for (each : 0 .. MAX_BROKERS - 1) { led[b].fetched[each] = 0 }
    if :: reader == b -> endRead() :: else fi;
    if :: leads(b) -> newestLed = ctl.epoch :: else fi;
    if :: leads(b) && ctl.slack > 0 -> append(b) /* the epoch marker */ :: else fi;
    led[b].inherited = leads(b) * logs[b];
    led[b].hw = leads(b) * led[b].hw;
    led[b].proposed = 0
  :: else -> copyMetadata(b)
  fi;
  if :: leads(b) && !leaderIsCurrent -> led[b].proposed = 0; leaderIsCurrent = true :: else fi
}

/* ---- Writes (PartitionLeader, PartitionFollower) ---- */

/* The code also requires a recent round. Safety must not depend on how recent, so this does not. */
#define mayServe(l) (hasLease(l) || mayUseRounds(l))

/* One write stands for both acks=1 and acks=all. */
inline produce(l) {
  printf("%d appends record %d\n", l, records);
  writesLeft--;
  append(l);
  late = late | isDeposed(l) * record;
  if :: hasLease(l) || !rule(ACK_ON_COMMIT) -> checkSingleWriter(record) :: else fi
}

#define mayFetch(f) \
  (view[f].leader != NONE && leads(view[f].leader) && follows(f, view[f].leader))

inline fetch(f) {
  source = view[f].leader;
  printf("%d fetches from %d\n", f, source);
  set = (within(logs[f], logs[source]) || !rule(TRUNCATE) ->
    logs[f] | first(logs[source] & ~logs[f]) : logs[f] & logs[source]);
  setLog(f, set);
  led[source].fetched[f] = logs[f]
}

#define holdsRecord(f, l) (f == l || within(record, led[l].fetched[f]))

inline commit(l) {
  record = first(logs[l] & ~led[l].hw);
  if :: view[l].slack > 0 && rule(COMMIT_NEEDS_MARKER) -> record = record | led[l].inherited :: else fi;
  set = those(holdsRecord, l);
  if
  :: (size(view[l].isr) >= view[l].minIsr || !rule(COMMIT_NEEDS_MIN_ISR)) &&
     suffices(l, set, rule(COMMIT_NEEDS_PROPOSED), rule(COMMIT_WITHIN_SLACK), rule(COMMIT_DRAINS)) ->
    printf("%d advances its high watermark and acknowledges\n", l);
    led[l].hw = led[l].hw | record;
    checkSingleWriter(record & ~led[l].inherited);
    if
    :: view[l].epoch >= historyStart -> checkOrdering(led[l].hw); committed = committed | led[l].hw
    :: else
    fi
  :: else
  fi
}

/* ---- ISR changes (IsrState). The controller would reject those of an outdated leader. ---- */

#define lacksHw(f, l) (f != l && !within(led[l].hw, led[l].fetched[f]))
#define mayJoin(l, f)                                                                    \
  (follows(f, l) && led[l].fetched[f] == logs[f]                                         \
   && (within(led[l].inherited, logs[f]) || !rule(JOIN_AT_EPOCH_START))                  \
   && (!lacksHw(f, l) || !rule(JOIN_AT_HW)                                               \
      || !view[l].draining                                                               \
         && size(those(lacksHw, l) & (view[l].isr | view[l].elr | only(f))) <= view[l].slack))
#define mayPropose(l, f) \
  (l != NONE && l != f && leaderIsCurrent && led[l].proposed == 0 && (has(view[l].isr, f) || mayJoin(l, f)))

inline propose(f) {
  printf("%d proposes to change whether %d is in the ISR\n", ctl.leader, f);
  led[ctl.leader].proposed = view[ctl.leader].isr ^ only(f)
}

/* An AlterPartition response has neither the ELR nor configs. */
inline receiveIsr(l) {
  printf("%d receives the response\n", l);
  view[l].elr = (view[l].slack > 0 -> (view[l].elr | view[l].isr) & ~ctl.isr : view[l].elr);
  view[l].isr = ctl.isr;
  led[l].proposed = 0;
  leaderIsCurrent = true
}

/* ---- Fresh reads and rounds (LeaseOrRounds, ReplicaRounds, IsrState.couldCommit) ---- */

/* A read that arrives at any other leader cannot be stale, so it needs no states. */
#define isBehind(l)   (isDeposed(l) || !within(committed, led[l].hw))
#define hasFreshHw(l) (within(led[l].inherited, led[l].hw) || !rule(READ_NEEDS_INHERITED))
#define hasFetched(f, l) (led[l].fetched[f] != 0)
#define mayEcho(f)    (follows(f, reader) || !rule(ECHO_IN_SAME_EPOCH))

inline receiveRead(l) {
  printf("%d receives a fresh read\n", l);
  reader = l;
  readMustSee = committed;
  readIsLate = isDeposed(l);
  echoed = only(l) | (rule(ROUND_AFTER_REQUEST) -> 0 : those(hasFetched, l))
}

inline echo(f) {
  printf("%d echoes the round of %d\n", f, reader);
  echoed = echoed | only(f)
}

inline respondToRead(l) {
  if
  :: hasLease(l) || mayUseRounds(l) &&
     suffices(l, echoed, rule(ROUND_NEEDS_PROPOSED), rule(ROUND_WITHIN_SLACK), rule(ROUND_DRAINS)) ->
    printf("%d responds to the read\n", l);
    checkFreshness(led[l].hw);
    endRead()
  :: else
  fi
}
