package dev.tidemark.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.store.SchemaAudit;
import dev.tidemark.schemas.store.SchemaState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SchemaStoreTest {
  private final MemoryLog log = new MemoryLog();
  private final TestNode one = TestNode.on(log);
  private final TestNode other = TestNode.on(log);

  private static ObjectNode schema(int number) {
    return TestNode.avro("f" + number + ":int:0");
  }

  @Test
  void racingNodesNeverGiveAnIdTwoSchemasNorMissAnAcknowledgedOne() throws Exception {
    Random random = new Random(1);
    log.losesResponse = () -> random.nextInt(25) == 0;
    List<TestNode> nodes = List.of(one, other, TestNode.on(log));
    Map<Integer, Integer> schemasById = new ConcurrentHashMap<>();
    List<Callable<Void>> writers = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      int writer = i;
      writers.add(() -> {
        for (int number = writer; number < 60; number += 1 + writer % 3) {
          int id = nodes.get(writer % 3).register("s" + number % 5, schema(number));
          assertThat(schemasById.putIfAbsent(id, number)).isIn(null, number);
          assertThat(nodes.get((writer + 1) % 3).call("GET /schemas/ids/" + id).get("schema"))
              .isEqualTo(schema(number).get("schema"));
        }
        return null;
      });
    }
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (Future<Void> done : threads.invokeAll(writers)) {
        done.get();
      }
    } finally {
      threads.shutdown();
    }

    assertThat(schemasById).hasSize(60);
    assertThat(TestNode.on(log).call("GET /schemas")).hasSize(60);
  }

  @Test
  void aRefusedAppendIsRepeatedOnlyAfterABackoffWhileTheLogStandsStill() {
    one.register("a", schema(1));
    List<Long> attemptsNs = new ArrayList<>();
    log.refusesAppend =
        () -> {
          attemptsNs.add(System.nanoTime());
          return attemptsNs.size() < 4;
        };

    one.register("a", schema(2));

    assertThat(attemptsNs).hasSize(4);
    for (int i = 1; i < attemptsNs.size(); i++) {
      assertThat(Duration.ofNanos(attemptsNs.get(i) - attemptsNs.get(i - 1)))
          .isGreaterThan(Duration.ofMillis(45));
    }
    assertThat(other.text("GET /subjects/a/versions")).isEqualTo("[1,2]");
  }

  @Test
  void aDeletionWhoseResponseWasLostSucceeds() {
    one.register("a", schema(1));
    log.losesResponse = () -> true;

    assertThat(one.text("DELETE /subjects/a")).isEqualTo("[1]");
  }

  @Test
  void aDeletionOfTheLatestVersionWhoseResponseWasLostDeletesOnlyThatOne() {
    one.register("a", schema(1));
    one.register("a", schema(2));
    log.losesResponse = () -> true;

    assertThat(one.text("DELETE /subjects/a/versions/latest")).isEqualTo("2");
    assertThat(one.text("GET /subjects/a/versions")).isEqualTo("[1]");
  }

  @Test
  void withoutALeaderKnownIdsAreServedAndNothingIsReportedAsMissing() {
    int known = one.register("a", schema(1));
    int unknown = other.register("a", schema(2));
    log.isDown = true;

    assertThat(one.impatient().call("GET /schemas/ids/" + known).get("version").asInt())
        .isEqualTo(1);
    assertThat(one.impatient().error("GET /schemas/ids/" + unknown))
        .isEqualTo(RegistryError.UNAVAILABLE);
    assertThat(one.impatient().error("GET /subjects/a/versions/2"))
        .isEqualTo(RegistryError.UNAVAILABLE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theIdsOfLostSchemasAreNotIssuedAgain(boolean isNewTopic) {
    one.register("a", schema(0));
    long backup = log.end();
    List<Integer> lost =
        IntStream.range(1, 50).mapToObj(i -> one.register("a", schema(i))).toList();
    log.truncate(backup);
    if (isNewTopic) {
      log.restore();
    }

    List<Integer> fresh =
        IntStream.range(50, 110).mapToObj(i -> other.register("b", schema(i))).toList();

    assertThat(fresh).doesNotContainAnyElementsOf(lost);
    assertThat(fresh.get(59)).isEqualTo(fresh.get(0) + 59);
    assertThat(one.text("GET /subjects/a/versions"))
        .as("a node that had read the lost records")
        .isEqualTo("[1]");
  }

  @Test
  void aNodeThatHasMissedATombstoneForgetsTheSchemaToo() {
    one.register("a", schema(1));
    assertThat(other.text("GET /subjects")).isEqualTo("['a']");
    one.call("DELETE /subjects/a");
    one.call("DELETE /subjects/a?permanent=true");
    log.compact();

    assertThat(other.text("GET /subjects?deleted=true")).isEqualTo("[]");
  }

  private void writeForeign(String key, int id, String more) {
    log.write(
        key,
        "{'subject':'a','version':1,'id':%d,'schema':'{ \\'type\\': \\'string\\' }'%s}"
            .formatted(id, more));
  }

  @Test
  void aDeletedSchemaDoesNotReturnUnderAnotherSpellingOfItsKey() {
    writeForeign("{'subject':'a','version':1,'magic':1,'keytype':'SCHEMA'}", 7, "");
    writeForeign(
        "{'keytype':'SCHEMA','subject':'a','version':1,'magic':1,'seq':1,'node':0}", 7, "");

    assertThat(one.register("a", TestNode.body("AVRO", "'string'")))
        .as("matched by parsing")
        .isEqualTo(7);
    one.call("DELETE /subjects/a");
    one.call("DELETE /subjects/a?permanent=true");
    log.compact();
    assertThat(TestNode.on(log).text("GET /subjects?deleted=true")).isEqualTo("[]");
  }

  @Test
  void anotherRegistrysFieldsAreKeptAndItsRulesAreServedButNeverDropped() {
    writeForeign(
        "{'keytype':'SCHEMA','subject':'a','version':1,'magic':1}",
        7,
        ",'owner':'crm','ruleSet':{'domainRules':[{'type':'ENCRYPT'}]}");

    assertThat(one.call("GET /schemas/ids/7").at("/ruleSet/domainRules/0/type").asText())
        .isEqualTo("ENCRYPT");
    assertThat(one.failure("POST /subjects/a/versions", TestNode.body("AVRO", "'bytes'")))
        .hasMessageContaining("Rules");
    assertThat(one.register("b", TestNode.body("AVRO", "'string'"))).isNotEqualTo(7);
    assertThat(SchemaAudit.ofSchemas(SchemaState.EMPTY.plus(log.entries())))
        .singleElement()
        .asString()
        .contains("rules in version 1 of 'a'");
    one.call("DELETE /subjects/a/versions/1");
    assertThat(log.entries().get(log.entries().size() - 1).value())
        .contains("\"deleted\":true", "\"owner\":\"crm\"");
  }

  @Test
  void recordsThatCannotBeServedAreSkippedAndReported() {
    log.write("not JSON", "{}");
    log.write("{'keytype':'EXPORTER','magic':0}", "{}");
    writeForeign("{'keytype':'SCHEMA','subject':':.test:a','version':1,'magic':1}", 7, "");
    writeForeign("{'keytype':'SCHEMA','subject':'a','version':1,'magic':1}", 7, "");
    log.write(
        "{'keytype':'SCHEMA','subject':'b','version':1,'magic':1}", "{'id':7,'schema':'nonsense'}");
    SchemaState state = SchemaState.EMPTY.plus(log.entries());

    assertThat(one.text("GET /subjects")).isEqualTo("['a','b']");
    assertThat(String.join("\n", SchemaAudit.ofRecords(state)))
        .contains("not JSON", "key type is unknown", "in a context", "id 7 names two schemas");
    assertThat(SchemaAudit.ofSchemas(state))
        .singleElement()
        .asString()
        .contains("version 1 of 'b'", "Invalid AVRO schema");
  }
}
