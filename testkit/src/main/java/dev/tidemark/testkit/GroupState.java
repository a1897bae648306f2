package dev.tidemark.testkit;

import java.util.List;

/**
 * A snapshot of a consumer group.
 *
 * @param state the state as the coordinator reports it, such as {@code Stable}, {@code
 *     PreparingRebalance} or {@code Empty}; {@code Dead} if the group does not exist
 * @param members the members, in the order in which the coordinator lists them
 */
public record GroupState(String groupId, String state, List<Member> members) {
  /**
   * A group member.
   *
   * @param memberId the id that the coordinator assigned
   * @param partitions its assigned partitions, such as {@code orders-0}
   */
  public record Member(String memberId, String clientId, List<String> partitions) {}

  /** Whether the group is stable with exactly this many members. */
  public boolean isStable(int memberCount) {
    return state.equals("Stable") && members.size() == memberCount;
  }
}
