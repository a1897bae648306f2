package dev.tidemark.fuzz.generated;

import dev.tidemark.protocol.request.LargeRequests;
import dev.tidemark.protocol.request.ReceivedRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Measures how long requests hold a shard, for docs/internals/bounds.md. It fills each array of
 * each API with as many entries as a node accepts, sends that to a node with 20,000 topics as a
 * user without ACLs and as a super user, and prints the API's longest event in CPU time.
 *
 * <p>Many of those fail, so it begins with {@link HeavyRequests}, which succeed. The timers that
 * follow each of these are printed apart, since they do the periodic work of the node.
 *
 * <p>The optional argument is a regular expression for the names of the APIs.
 */
final class ShardTimes {
  static final int TOPICS = 20_000;
  private static final int TOPICS_PER_REQUEST = 10_000;

  /** Just below the limits, also for entries with one or two nested entries. */
  private static final List<Integer> SIZES =
      List.of(63_000, 31_000, 24_900, 21_000, 10_000, 4_900, 2_400, 1_600, 990, 256, 128);

  /** More slices make no event longer. */
  private static final int SLICED_ENTRIES = 4_900;

  /** Only brokers send more, up to the partitions that they host. */
  private static final int MAX_OF_BROKERS = 24_900;

  private static final List<ApiKeys> OF_BROKERS =
      List.of(ApiKeys.FETCH, ApiKeys.ALTER_PARTITION, ApiKeys.ASSIGN_REPLICAS_TO_DIRS);

  /** A slower request is repeated if it has changed no metadata, since its code may be cold. */
  private static final long REPEAT_ABOVE_MS = 50;

  private static final int MAX_ROUNDS = 3;
  private static final int MAX_WAIT_MS = 2_000;

  private record Case(ApiKeys api, short version, Bulk bulk) {}

  private record Result(long ms, String what) {}

  private final VirtualNode node = new VirtualNode(new VirtualNode.Setup(true, 1, true));

  private ShardTimes() throws IOException {
    Administrator administrator = new Administrator(node);
    print("The first topics, ACLs and coordinators", () -> administrator.setUp(true));
    for (int i = 0; i < TOPICS; i += TOPICS_PER_REQUEST) {
      int first = i;
      print("CreateTopics: 10,000", () -> administrator.createNumbered(first, TOPICS_PER_REQUEST));
    }
    print(
        "The first 20,000 groups and transactional ids",
        () -> administrator.createGroupsAndTransactionalIds(TOPICS));
  }

  public static void main(String[] args) throws IOException {
    var _ = LogWatch.ofProcess();
    ShardTimes times = new ShardTimes();
    for (int run = 1; run <= 2; run++) {
      String suffix = ", run " + run;
      HeavyRequests.all(times.node.image().topics(), run)
          .forEach((what, request) -> times.printSuccessful(what + suffix, request));
    }
    HeavyGroups.run(times.node, times::print);
    times.print("Two minutes of checkpoints and timeouts", () -> times.node.advanceMs(120_000));
    List<ApiKeys> apis = new ArrayList<>(List.of(ApiKeys.values()));
    apis.sort(
        Comparator.comparing(
            api -> api == ApiKeys.DELETE_TOPICS)); // the other APIs need the topics
    for (ApiKeys api : apis) {
      if (api.hasValidVersion()
          && !Episode.isAbsent(api)
          && api.name.matches(args.length == 0 ? ".*" : args[0])) {
        Result worst = times.worstOf(api);
        System.out.printf("%5d ms  %-30s %s%n", worst.ms(), api.name, worst.what());
      }
    }
    times.printDeletions();
    HeavyFollower.run(times.node, times::print);
  }

  private void printDeletions() {
    Administrator administrator = new Administrator(node);
    List<String> own = List.of(Administrator.OWN_TOPIC);
    print("DeleteTopics: one with offsets in 20,000 groups", () -> administrator.delete(own));
    List<String> rest =
        GroupClient.numbered(0, TOPICS).stream()
            .filter(node.image().topics().topicsByName()::containsKey)
            .toList();
    print("DeleteTopics: %,d".formatted(rest.size()), () -> administrator.delete(rest));
  }

  private void printSuccessful(String what, HeavyRequests.Heavy heavy) {
    print(what, () -> new Administrator(node, heavy.user()).succeed(heavy.request()));
  }

  private void print(String what, Runnable requests) {
    long _ = node.events().takeLongestMs();
    requests.run();
    long ms = node.events().takeLongestMs();
    node.advanceMs(500);
    System.out.printf("%5d ms  %s; timers: %d ms%n", ms, what, node.events().takeLongestMs());
  }

  private Result worstOf(ApiKeys api) {
    Result worst = new Result(0, "");
    for (Case one : cases(api)) {
      for (String user : List.of("stranger", Administrator.NAME)) {
        Result result = measure(one, user);
        worst = result.ms() > worst.ms() ? result : worst;
      }
    }
    return worst;
  }

  private List<Case> cases(ApiKeys api) {
    List<Case> cases = new ArrayList<>();
    for (short version : versions(api)) {
      cases.add(new Case(api, version, new Bulk(api.name, 1, Bulk.Keys.NUMBERED)));
      for (Field array : Field.request(api, version).descendants()) {
        for (Bulk.Keys keys :
            array.isArray() ? List.of(Bulk.Keys.values()) : List.<Bulk.Keys>of()) {
          cases.add(largestAccepted(api, version, array.path(), keys));
        }
      }
    }
    return cases;
  }

  /** The latest version, and the latest that identifies topics by name only. */
  private static SortedSet<Short> versions(ApiKeys api) {
    TreeSet<Short> versions = new TreeSet<>(List.of(api.latestVersion(false)));
    for (short version = versions.last(); version >= api.oldestVersion(); version--) {
      if (Field.request(api, version).descendants().stream()
          .noneMatch(field -> field.name().equals("TopicId"))) {
        versions.add(version);
        break;
      }
    }
    return versions;
  }

  private Case largestAccepted(ApiKeys api, short version, String path, Bulk.Keys keys) {
    Case accepted = null;
    for (int size : SIZES.stream().sorted().toList()) {
      Case next = new Case(api, version, new Bulk(path, size, keys));
      ReceivedRequest received = parse(frame(next));
      if (received == null || received.excess() != null) {
        return accepted == null ? next : accepted;
      }
      accepted = next;
      if ((size == SLICED_ENTRIES && received.slices() != null)
          || (size == MAX_OF_BROKERS && OF_BROKERS.contains(api))) {
        break;
      }
    }
    return accepted;
  }

  private static ReceivedRequest parse(ByteBuffer frame) {
    try {
      return LargeRequests.isLarge(frame)
          ? LargeRequests.read(frame)
          : ReceivedRequest.parse(frame);
    } catch (InvalidRequestException e) {
      return null;
    }
  }

  private ByteBuffer frame(Case one) {
    Plan plan = Plan.ordinary(one.api(), one.version(), 1);
    return new RequestWriter(plan, new Vocabulary(node), () -> 0, one.bulk()).frame(1);
  }

  private Result measure(Case one, String user) {
    long leastMs = Long.MAX_VALUE;
    int topics = node.image().topics().topicsById().size();
    var configs = node.image().configs();
    for (int round = 0; round < MAX_ROUNDS && leastMs > REPEAT_ABOVE_MS; round++) {
      leastMs = Math.min(leastMs, longestEventMs(one, user));
      if (topics != node.image().topics().topicsById().size()
          || !configs.equals(node.image().configs())) {
        break;
      }
    }
    return new Result(leastMs, "v%d, %s, %s".formatted(one.version(), user, one.bulk()));
  }

  private long longestEventMs(Case one, String user) {
    ByteBuffer frame = Peer.asReceived(frame(one));
    Peer peer = new Peer(node, 0, user, !ApiKeys.brokerApis().contains(one.api()));
    long _ = node.events().takeLongestMs();
    node.events().measure(() -> peer.write(frame));
    node.runEvents();
    for (int ms = 0; peer.read() == null && !peer.isClosedByNode() && ms < MAX_WAIT_MS; ms += 250) {
      node.advanceMs(250);
    }
    node.events().measure(peer::disconnect);
    node.runEvents();
    return node.events().takeLongestMs();
  }
}
