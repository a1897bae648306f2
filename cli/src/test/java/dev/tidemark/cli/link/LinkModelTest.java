package dev.tidemark.cli.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.server.survey.ClusterCalls;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the link commands in random order, repeated and interrupted. A seed fixes the choices, but
 * not the brokers' timing. {@code -Dtidemark.rounds} adds seeds, and {@code -Dtidemark.seed} runs
 * one.
 */
@Tag("slow")
@Tag("links")
class LinkModelTest {
  /** They run at once, since they mostly wait. */
  private static final int SEEDS_PER_ROUND = 4;

  @TempDir static Path dir;
  private static LinkedNode east;
  private static LinkedNode west;

  @BeforeAll
  static void start() throws Exception {
    east = node("east");
    west = node("west");
  }

  /** It has no super user, who would pass a fence. */
  private static LinkedNode node(String name) throws Exception {
    var node =
        new LinkedNode(
            dir.resolve(name),
            Map.of(
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "allow.everyone.if.no.acl.found",
                "true",
                "auto.create.topics.enable",
                "false",
                "log.cleaner.backoff.ms",
                "500"));
    node.admin
        .createAcls(
            List.of(
                new AclBinding(
                    new ResourcePattern(ResourceType.TOPIC, "*", PatternType.LITERAL),
                    new AccessControlEntry(
                        "User:*", "*", AclOperation.ALL, AclPermissionType.ALLOW))))
        .all()
        .get();
    return node;
  }

  @AfterAll
  static void stop() throws Exception {
    west.close();
    east.close();
  }

  static Stream<List<Long>> rounds() {
    Long only = Long.getLong("tidemark.seed");
    return only != null
        ? Stream.of(List.of(only))
        : LongStream.range(0, Long.getLong("tidemark.rounds", 1))
            .mapToObj(round ->
                LongStream.rangeClosed(round * SEEDS_PER_ROUND + 1, (round + 1) * SEEDS_PER_ROUND)
                    .boxed()
                    .toList());
  }

  @ParameterizedTest
  @MethodSource("rounds")
  void noGroupSkipsOrIsRewoundAndEachTopicEndsWritableAtOneSite(List<Long> seeds) {
    var runs = seeds.stream().map(seed -> ClusterCalls.async(() -> failureOf(seed))).toList();
    String failures = runs.stream().map(CompletableFuture::join).collect(Collectors.joining());
    assertThat(failures).withFailMessage(() -> failures).isEmpty();
  }

  private static String failureOf(long seed) {
    List<String> history = new ArrayList<>();
    try (var first = new ModelSite("east", east);
        var second = new ModelSite("west", west)) {
      LinkHistory run = new LinkHistory(seed, first, second, history);
      run.run();
      run.cleanUp();
      return "";
    } catch (Exception | AssertionError e) {
      return "%n-Dtidemark.seed=%d fails: %s%n  %s%n"
          .formatted(seed, e, String.join("\n  ", history));
    }
  }
}
