package dev.tidemark.api.group;

import static dev.tidemark.api.group.GroupClient.INITIAL_DELAY_MS;
import static dev.tidemark.api.group.GroupClient.REBALANCE_MS;
import static dev.tidemark.api.group.GroupClient.SESSION_MS;
import static dev.tidemark.api.group.GroupClient.assigned;
import static dev.tidemark.api.group.GroupClient.joined;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.node.SimExchange;
import java.util.List;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** The classic group protocol, in which the group's leader assigns the partitions. */
class ClassicGroupTest {
  private static final short BEFORE_MEMBER_IDS = 3;
  private static final short CURRENT_VERSION = 9;

  private final GroupClient groups = new GroupClient();

  /** Two members that have joined, the leader first. */
  private List<JoinGroupResponseData> pair() {
    SimExchange one = groups.joinAsNewMember();
    SimExchange other = groups.joinAsNewMember();
    return complete(one, other);
  }

  private List<JoinGroupResponseData> complete(SimExchange one, SimExchange other) {
    for (int i = 0; i < 5 && !(one.hasResponse() && other.hasResponse()); i++) {
      groups.advance(INITIAL_DELAY_MS);
    }
    JoinGroupResponseData first = joined(one);
    JoinGroupResponseData second = joined(other);
    assertThat(first.generationId()).isEqualTo(second.generationId());
    assertThat(first.leader()).isEqualTo(second.leader());
    return first.leader().equals(first.memberId())
        ? List.of(first, second)
        : List.of(second, first);
  }

  private void syncPair(JoinGroupResponseData leader, JoinGroupResponseData other) {
    SimExchange waiting = groups.sync(other);
    assertThat(waiting.hasResponse()).as("before the leader has decided").isFalse();
    SimExchange decided = groups.sync(leader, leader.memberId(), "0", other.memberId(), "1");
    assertThat(assigned(decided)).isEqualTo("0");
    assertThat(assigned(waiting)).isEqualTo("1");
    assertThat(groups.state()).isEqualTo("Stable");
  }

  /** Asserts that the remaining member rejoins at once and leads the next generation alone. */
  private void assertTakesOver(JoinGroupResponseData left) {
    assertThat(groups.heartbeat(left)).isEqualTo(Errors.REBALANCE_IN_PROGRESS);
    JoinGroupResponseData alone = joined(groups.join(left.memberId()));
    assertThat(alone.generationId()).isEqualTo(left.generationId() + 1);
    assertThat(alone.leader()).isEqualTo(left.memberId());
    assertThat(alone.members()).hasSize(1);
    assertThat(assigned(groups.sync(alone, alone.memberId(), "0 1"))).isEqualTo("0 1");
    assertThat(groups.heartbeat(alone)).isEqualTo(Errors.NONE);
  }

  @Test
  void a_group_forms_after_the_initial_delay_and_heartbeats_keep_it_alive() {
    JoinGroupResponseData joined = groups.joinAlone();
    assertThat(joined.leader()).isEqualTo(joined.memberId());
    assertThat(joined.generationId()).isEqualTo(1);

    assertThat(assigned(groups.sync(joined, joined.memberId(), "mine"))).isEqualTo("mine");
    assertThat(groups.heartbeat(joined)).isEqualTo(Errors.NONE);

    groups.advance(SESSION_MS - 1000);
    assertThat(groups.heartbeat(joined)).isEqualTo(Errors.NONE);
    groups.advance(SESSION_MS + 1000);
    assertThat(groups.heartbeat(joined)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
  }

  @Test
  void a_member_leaves_and_the_group_is_empty_and_can_be_deleted() {
    JoinGroupResponseData joined = groups.joinAlone();
    groups.sync(joined, joined.memberId(), "mine");
    assertThat(groups.state()).isEqualTo("Stable");
    assertThat(groups.delete()).isEqualTo(Errors.NON_EMPTY_GROUP);

    assertThat(groups.leave(joined)).isEqualTo(Errors.NONE);
    assertThat(groups.state()).isEqualTo("Empty");
    assertThat(groups.delete()).isEqualTo(Errors.NONE);
    assertThat(groups.list()).isEmpty();
  }

  @Test
  void two_members_get_the_leaders_assignments_and_the_remaining_one_takes_over() {
    List<JoinGroupResponseData> members = pair();
    assertThat(members.get(0).members())
        .extracting(JoinGroupResponseMember::memberId)
        .containsExactlyInAnyOrder(members.get(0).memberId(), members.get(1).memberId());
    assertThat(members.get(1).members()).isEmpty();
    syncPair(members.get(0), members.get(1));
    for (int i = 0; i < 10; i++) {
      groups.advance(SESSION_MS / 2);
      assertThat(groups.heartbeat(members.get(0))).isEqualTo(Errors.NONE);
      assertThat(groups.heartbeat(members.get(1))).isEqualTo(Errors.NONE);
    }
    assertThat(assigned(groups.sync(members.get(1)))).as("told again").isEqualTo("1");
    assertThat(groups.leave(members.get(0))).isEqualTo(Errors.NONE);
    assertTakesOver(members.get(1));
  }

  @Test
  void a_silent_member_is_removed_after_its_session_timeout() {
    List<JoinGroupResponseData> members = pair();
    syncPair(members.get(0), members.get(1));
    groups.advance(SESSION_MS / 2);
    assertThat(groups.heartbeat(members.get(1))).isEqualTo(Errors.NONE);
    groups.advance(SESSION_MS / 2 + 1);
    assertTakesOver(members.get(1));
    assertThat(groups.heartbeat(members.get(0))).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
  }

  @Test
  void a_new_member_triggers_a_rebalance() {
    JoinGroupResponseData first = groups.joinAlone();
    groups.sync(first, first.memberId(), "0 1");
    SimExchange second = groups.joinAsNewMember();
    assertThat(second.hasResponse()).isFalse();
    assertThat(groups.heartbeat(first)).isEqualTo(Errors.REBALANCE_IN_PROGRESS);
    List<JoinGroupResponseData> members = complete(groups.join(first.memberId()), second);
    assertThat(members.get(0).generationId()).isEqualTo(2);
    syncPair(members.get(0), members.get(1));
  }

  @Test
  void a_member_that_never_syncs_does_not_hold_up_the_group() {
    // KAFKA-12890
    List<JoinGroupResponseData> members = pair();
    JoinGroupResponseData leader = members.get(0);
    JoinGroupResponseData other = members.get(1);
    SimExchange decided = groups.sync(leader, leader.memberId(), "0", other.memberId(), "1");
    assertThat(assigned(decided)).isEqualTo("0");
    for (long passedMs = 0; passedMs < REBALANCE_MS; passedMs += 5_000) {
      groups.heartbeat(leader);
      groups.heartbeat(other); // the member heartbeats but never sends SyncGroup
      groups.advance(5_000);
    }
    groups.advance(1);
    assertTakesOver(leader);
  }

  @Test
  void a_leader_that_never_syncs_does_not_hold_up_the_group() {
    List<JoinGroupResponseData> members = pair();
    SimExchange waiting = groups.sync(members.get(1));
    for (long passedMs = 0; passedMs < REBALANCE_MS; passedMs += 5_000) {
      groups.heartbeat(members.get(0));
      groups.advance(5_000);
    }
    groups.advance(1);
    assertThat(assigned(waiting)).isEqualTo(Errors.REBALANCE_IN_PROGRESS.name());
    assertTakesOver(members.get(1));
  }

  @Test
  void a_returning_static_member_fences_its_predecessor_without_a_rebalance() {
    SimExchange one = groups.join(CURRENT_VERSION, "", "static");
    SimExchange other = groups.joinAsNewMember();
    List<JoinGroupResponseData> members = complete(one, other);
    syncPair(members.get(0), members.get(1));
    JoinGroupResponseData before = joined(one);
    JoinGroupResponseData back = joined(groups.join(CURRENT_VERSION, "", "static"));
    assertThat(Errors.forCode(back.errorCode())).isEqualTo(Errors.NONE);
    assertThat(back.memberId()).isNotEqualTo(before.memberId());
    assertThat(back.generationId()).isEqualTo(before.generationId());
    assertThat(groups.heartbeat(joined(other))).isEqualTo(Errors.NONE);
    assertThat(assigned(groups.sync(back)))
        .as("what the one before had")
        .isEqualTo(before.memberId().equals(members.get(0).memberId()) ? "0" : "1");
    assertThat(groups.heartbeat(before)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    assertThat(groups.heartbeat(back)).isEqualTo(Errors.NONE);
  }

  @Test
  void an_old_client_leads_a_group_with_a_static_member() {
    // KAFKA-14422
    SimExchange old = groups.join(BEFORE_MEMBER_IDS, "", null);
    SimExchange fixed = groups.join(CURRENT_VERSION, "", "static");
    List<JoinGroupResponseData> members = complete(old, fixed);
    JoinGroupResponseData leader = members.get(0);
    assertThat(leader.leader()).isEqualTo(joined(old).memberId());
    assertThat(leader.members()).hasSize(2);
    syncPair(members.get(0), members.get(1));
  }
}
