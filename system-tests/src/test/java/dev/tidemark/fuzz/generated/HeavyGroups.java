package dev.tidemark.fuzz.generated;

import java.util.List;
import java.util.function.BiConsumer;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/** The life of large consumer groups, for {@link ShardTimes}. */
final class HeavyGroups {
  private static final List<String> ALL = GroupClient.numbered(0, ShardTimes.TOPICS);
  private static final int MEMBERS = 50;
  private static final int TOPICS_PER_MEMBER = 2_000;

  private HeavyGroups() {}

  /** Passes each step to {@code measure}, with its description. */
  static void run(VirtualNode node, BiConsumer<String, Runnable> measure) {
    Administrator tenant = new Administrator(node, Administrator.TENANT);
    GroupClient names = new GroupClient(tenant, "names");
    measure.accept("Join: 20,000 topics", () -> check(names.join("a", ALL)));
    measure.accept("Join: a second member", () -> check(names.join("b", ALL)));
    measure.accept("Describe: that group", () -> describe(names));
    measure.accept("Leave: that group", () -> check(names.leave("a")));

    GroupClient pattern = new GroupClient(tenant, "all");
    measure.accept(
        "Join: a pattern that matches 20,000",
        () -> check(pattern.heartbeat("a", pattern.join("a", "t.*").memberEpoch())));

    GroupClient classic = new GroupClient(tenant, "classic");
    measure.accept(
        "JoinGroup, SyncGroup: 20,000 topics",
        () -> classic.syncClassic(classic.joinClassic("old", ALL), ALL));
    measure.accept("Join: converts that group", () -> check(classic.join("new", ALL)));
    measure.accept("Leave: converts it back", () -> check(classic.leave("new")));

    GroupClient mixed = new GroupClient(tenant, "mixed");
    measure.accept(
        "Join: 50 members with different sets of 2,000 topics",
        () -> {
          for (int i = 0; i < MEMBERS; i++) {
            check(mixed.join("m" + i, GroupClient.numbered(i, TOPICS_PER_MEMBER)));
          }
        });
    measure.accept("Describe: that group", () -> describe(mixed));
  }

  private static void describe(GroupClient group) {
    group
        .client()
        .succeed(new ConsumerGroupDescribeRequestData().setGroupIds(List.of(group.groupId())));
  }

  private static void check(ConsumerGroupHeartbeatResponseData response) {
    if (response.errorCode() != Errors.NONE.code()) {
      throw new Finding("a heartbeat fails", response);
    }
  }
}
