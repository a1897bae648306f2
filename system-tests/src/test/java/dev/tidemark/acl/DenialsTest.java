package dev.tidemark.acl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.server.node.BrokerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A denied command prints the {@code acl add} after which it works. */
@Tag("slow")
@Tag("security")
class DenialsTest {
  private static final int MAX_GRANTS = 4;

  @TempDir static Path folder;
  private static SecuredNodes nodes;
  private static BrokerProcess node;

  @BeforeAll
  static void start() throws Exception {
    nodes = new SecuredNodes(folder);
    node = nodes.start("broker,controller", Map.of());
    for (String line :
        List.of(
            "topic create orders",
            "topic create old",
            "group reset-offsets readers --topic orders --to earliest",
            "group reset-offsets old --topic orders --to earliest")) {
      nodes.run(node, "admin", line).requireSuccess();
      nodes.awaitMetadata();
    }
  }

  @AfterAll
  static void stop() throws IOException {
    nodes.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "topic create secrets",
        "topic describe orders",
        "topic delete old",
        "topic alter orders --partitions 2",
        "topic elect orders",
        "produce orders",
        "consume orders --from-beginning --exit-at-end",
        "config set --topic orders retention.ms=100000000",
        "config describe --broker 1",
        "group describe readers",
        "group delete old",
        "group reset-offsets readers --topic orders --to earliest",
        "fence acquire lock",
        "contract orders",
        "verify orders",
        "catch-up --topic orders --sample 100ms",
        "failover --partition orders-0 --to 1 --dry-run",
        "lost-tail list",
        "log-dirs",
        "healing",
        "quorum",
        "quota list",
        "user list",
        "acl list"
      })
  void theSuggestedGrantsSuffice(String line) throws Exception {
    List<String> grants = new ArrayList<>();
    try {
      for (CommandUnderTest ran = alice(line); ran.exitCode() != 0; ran = alice(line)) {
        assertThat(ran.err()).contains("User:alice needs ");
        assertThat(grants).as(ran.err()).hasSizeLessThan(MAX_GRANTS);
        String grant =
            ran.err().replaceFirst("(?s).*tidemark acl add --principal User:alice ", "").strip();
        nodes.allow(node, "alice", grant);
        grants.add(grant);
      }
      assertThat(grants).isNotEmpty();
    } finally {
      for (String grant : grants) {
        nodes.run(node, "admin", "acl remove --principal User:alice " + grant);
      }
      nodes.awaitMetadata();
    }
  }

  @Test
  void doctorDoesNotTakeADenialForAnOutage() throws Exception {
    alice("doctor")
        .requireRejected(1, "User:alice needs describe and describe-configs on the cluster");
  }

  private static CommandUnderTest alice(String line) throws IOException {
    return CommandUnderTest.against(
        "127.0.0.1:" + node.port(),
        "value\n",
        line + " --command-config " + nodes.clientFile(node, "alice"));
  }
}
