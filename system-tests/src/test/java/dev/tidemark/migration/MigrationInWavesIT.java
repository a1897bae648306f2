package dev.tidemark.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Ran;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/run/migrate.md from Kafka 2.8 in two waves. The first moves Kafka Connect,
 * Debezium's schema history and one of a group's two topics. Clients change only their bootstrap
 * address.
 */
@Tag("nightly")
@Tag("migration")
class MigrationInWavesIT {
  private static final String HISTORY = "schema-history";
  private static final List<String> DEBEZIUM =
      List.of(
          "io.debezium:debezium-storage-kafka:3.0.8.Final",
          "io.debezium:debezium-core:3.0.8.Final",
          "org.apache.kafka:connect-api:3.9.1");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path work;

  @Test
  void connectDebeziumAndAGroupOnTwoTopicsResumeWhereTheyStopped() throws Exception {
    var kafka = new KafkaCluster(work.resolve("kafka"), KafkaRelease.V2_8, 1);
    try (var connect = new ConnectWorker(work);
        var sites = MigrationSites.start(kafka, 1);
        var orders = new BillingMember(kafka, "orders");
        var refunds = new BillingMember(kafka, "refunds")) {
      connect.start(sites.atKafka());
      for (BillingMember member : List.of(orders, refunds)) {
        member.produce(sites.atKafka());
        member.start(sites.atKafka());
      }
      assertThat(recoverHistory(sites.atKafka(), "a", "b")).isEmpty();
      connect.createConnectors();
      requireProgress(connect, orders, refunds);
      List.of("link check", "link create", "link describe", "link sync-acls")
          .forEach(sites.page()::run);

      connect.stop();
      orders.stop();
      orders.produce(sites.atKafka());
      promote(
          sites,
          Stream.concat(Stream.of("orders", HISTORY), ConnectWorker.TOPICS.stream())
              .toArray(String[]::new));
      connect.start(sites.atTidemark());
      orders.start(sites.atTidemark());
      orders.produce(sites.atTidemark());
      refunds.produce(sites.atKafka());
      assertThat(recoverHistory(sites.atTidemark(), "c")).containsExactly("a", "b");
      requireProgress(connect, orders, refunds);

      refunds.stop();
      refunds.produce(sites.atKafka());
      promote(sites);
      sites.page().run("link delete");
      kafka.close();
      refunds.start(sites.atTidemark());
      refunds.produce(sites.atTidemark());
      orders.produce(sites.atTidemark());
      assertThat(recoverHistory(sites.atTidemark())).containsExactly("a", "b", "c");
      requireProgress(connect, orders, refunds);
    }
  }

  private static void promote(MigrationSites sites, String... topics) {
    sites.page().attempt("link promote kafka --dry", topics).requireSuccess();
    assertThat(sites.page().attempt("link promote kafka --source", topics).requireSuccess().out())
        .contains("Nothing was lost");
  }

  private static void requireProgress(ConnectWorker connect, BillingMember... members)
      throws Exception {
    connect.appendLines();
    connect.awaitCopy();
    for (BillingMember member : members) {
      member.awaitAll();
    }
  }

  /** Returns the statements that Debezium recovers before it records the new ones. */
  private List<String> recoverHistory(Map<String, String> client, String... statements)
      throws Exception {
    Path config = JavaProgram.writeProperties(work.resolve("history.properties"), client);
    ProcessBuilder command =
        JavaProgram.command(
            MavenClassPath.of(DEBEZIUM),
            "src/test/clients/DebeziumHistory.java",
            config.toString(),
            HISTORY);
    command.command().addAll(List.of(statements));
    return Ran.of(command, "").requireSuccess().out().lines().toList();
  }
}
