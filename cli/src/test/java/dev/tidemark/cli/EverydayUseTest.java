package dev.tidemark.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.server.node.BrokerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reading, writing and deleting records, and moving a group's offsets. */
class EverydayUseTest {
  private static final String READ_ALL = " --from-beginning -e";

  @TempDir static Path folder;
  private static BrokerProcess broker;

  @BeforeAll
  static void start() throws Exception {
    broker =
        BrokerProcess.start(
            Map.of(
                "listeners", "PLAINTEXT://127.0.0.1:0",
                "log.dirs", folder.toString(),
                "log.retention.ms", "-1",
                "offsets.topic.num.partitions", "1",
                "transaction.state.log.num.partitions", "1"),
            true);
    output("topic create empty -p 2");
  }

  @AfterAll
  static void stop() throws Exception {
    broker.stop();
  }

  private static CommandUnderTest run(String input, String command) {
    return CommandUnderTest.against("127.0.0.1:" + broker.port(), input, command);
  }

  private static String output(String command) {
    return run("", command).requireSuccess().out();
  }

  private static JsonNode json(String command) throws IOException {
    return run("", command + " --format json").requireSuccess().json();
  }

  /** Writes the values 0 to count - 1, with timestamps one minute apart from 1970 on. */
  private static void fill(String topic, int partition, int count) {
    String lines =
        IntStream.range(0, count)
            .mapToObj(i -> "{\"value\":\"%d\",\"timestamp\":%d}\n".formatted(i, i * 60_000))
            .collect(Collectors.joining());
    run(lines, "produce %s -p %d --format json".formatted(topic, partition)).requireSuccess();
  }

  @Test
  void jsonCopiesRecordsExactly() {
    output("topic create source -p 2");
    output("topic create copy -p 2");
    String records =
        """
        {"topic":"source","partition":1,"offset":0,"timestamp":5,"key":"é\\n","value":"\\u001B","headers":[]}
        {"topic":"source","partition":1,"offset":1,"timestamp":6,"keyBase64":"/w==","value":null,"headers":[{"key":"h","value":null},{"key":"h","valueBase64":"gA=="}]}
        {"topic":"source","partition":1,"offset":2,"timestamp":7,"key":null,"value":"","headers":[]}
        """;
    run(records + "\r\n", "produce source --format json").requireSuccess();

    String read = output("consume source --format json" + READ_ALL);
    run(read, "produce copy --format json").requireSuccess();

    assertThat(read).isEqualTo(records);
    assertThat(output("consume copy --format json" + READ_ALL))
        .isEqualTo(records.replace("source", "copy"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          plain                               | is not valid JSON
          {"value":"a"} {"value":"b"}         | is not valid JSON
          {"value":"a","value":"b"}           | is not valid JSON
          ["a"]                               | no JSON object
          {"key":"a"}                         | has no value
          {"vaule":"a"}                       | unknown field "vaule"
          {"value":7}                         | double quotes
          {"value":"a","valueBase64":"YQ=="}  | has both
          {"valueBase64":"*"}                 | standard Base64
          {"value":"\\ud800"}                 | not valid Unicode
          {"value":"a","timestamp":-1}        | invalid timestamp
          {"value":"a","timestamp":1.5}       | invalid timestamp
          {"value":"a","partition":4294967296}| invalid partition
          {"value":"a","partition":2}         | names partition 2
          {"value":"a","headers":{"h":"v"}}   | not an array
          {"value":"a","headers":[{}]}        | without a key
          """)
  void anInvalidLineIsNamedWithItsRemedy(String line, String problem) {
    run("\n" + line, "produce empty --format json")
        .requireRejected(1, "line 2 ", problem, "0 records written before it");
  }

  @Test
  void anEmptyValueIsATombstoneOnlyOnRequest() {
    run("a:\n", "produce deleted --key-separator :").requireSuccess();
    run("b:\nc:1\n", "produce deleted --key-separator : --tombstones").requireSuccess();

    assertThat(output("consume deleted --key-separator =" + READ_ALL))
        .isEqualTo("a=\nb=null\nc=1\n");
  }

  @Test
  void aReadStartsWithTheLastRecordsOrAtATime() {
    output("topic create timed -p 3");
    fill("timed", 0, 5);
    fill("timed", 1, 1);

    assertThat(output("consume timed --last 2 -e --print-offset").lines())
        .containsExactlyInAnyOrder("0:3\t3", "0:4\t4", "1:0\t0");
    assertThat(output("consume timed -p 0 -o -1 -e --print-timestamp"))
        .isEqualTo("1970-01-01T00:04:00.000Z\t4\n");
    assertThat(output("consume timed --from-time 1970-01-01T00:02:30Z -e")).isEqualTo("3\n4\n");
    assertThat(output("consume timed --from-time 1h-ago -e")).isEmpty();
  }

  @Test
  void theLastRecordsAreCountedWithoutMarkersAndAbortedRecords() {
    output("topic create ledger -p 1");
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", "127.0.0.1:" + broker.port(), "transactional.id", "t"),
            new StringSerializer(),
            new StringSerializer())) {
      producer.initTransactions();
      for (String value : List.of("a", "b", "c", "aborted", "aborted", "aborted", "d")) {
        producer.beginTransaction();
        var _ = producer.send(new ProducerRecord<>("ledger", value));
        producer.flush();
        if (value.equals("aborted")) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
        }
      }
      producer.beginTransaction(); // its first write waits for the last marker
      var _ = producer.send(new ProducerRecord<>("ledger", "aborted"));
      producer.flush();
      producer.abortTransaction();
    }

    assertThat(output("consume ledger --last 3 -e")).isEqualTo("b\nc\nd\n");
    assertThat(output("consume ledger --consistency linearizable --isolation-level read_committed"))
        .isEqualTo("a\nb\nc\nd\n");
    assertThat(output("consume ledger --last 2 -e --isolation-level read_uncommitted"))
        .isEqualTo("d\naborted\n");
  }

  @Test
  void recordsAreDeletedBeforeAPositionAndTheDescriptionShowsIt() throws IOException {
    output("topic create pruned -p 2");
    fill("pruned", 0, 5);
    fill("pruned", 1, 2);
    String delete = "topic delete-records pruned --before ";

    assertThat(json(delete + "latest --dry-run").findValuesAsText("startOffset"))
        .containsExactly("5", "2");
    run("", delete + "3 -p 0,1").requireRejected(1, "pruned-1 ends at offset 2", "nothing");
    run("", delete + "1").requireRejected(2, "needs --partition");
    assertThat(startOffsets()).containsExactly("0", "0");

    output(delete + "1970-01-01T00:01Z");
    output(delete + "3 -p 0");
    output(delete + "2 -p 0");

    assertThat(startOffsets()).containsExactly("3", "1");
    assertThat(output("consume pruned -p 0 --last 9 -e")).isEqualTo("3\n4\n");
    long size = Files.size(folder.resolve("pruned-0/00000000000000000000.log"));
    assertThat(output("topic describe pruned"))
        .contains("0  leader 1  replicas 1  in sync 1  offsets 3 to 5  bytes " + size + "\n");
  }

  private static List<String> startOffsets() throws IOException {
    return json("topic describe pruned").findValuesAsText("startOffset");
  }

  @Test
  void aCompactedTopicRejectsADeletionEvenInADryRun() {
    output("topic create table -p 1 --config cleanup.policy=compact");
    run("k:v\n", "produce table --key-separator :").requireSuccess();

    run("", "topic delete-records table --before latest --dry-run")
        .requireRejected(1, "cleanup.policy=compact", "tombstones");
  }

  @Test
  void aRejectedWriteNamesItsLineAndExactlyThoseThatAreMissing() {
    output("topic create keyed -p 1 --config cleanup.policy=compact");
    String lines =
        IntStream.rangeClosed(1, 5_000)
            .mapToObj(i ->
                "{\"key\":%s,\"value\":\"%d\"}\n".formatted(i == 2_000 ? null : "\"" + i + "\"", i))
            .collect(Collectors.joining());

    CommandUnderTest failed = run(lines, "produce keyed --format json");

    failed.requireRejected(1, "line 2000: ", "without a key");
    Matcher report =
        Pattern.compile("not acknowledged: lines (\\d+)-?(\\d*); not sent: any after line (\\d+)")
            .matcher(failed.err());
    assertThat(report.find()).as(failed.err()).isTrue();
    int first = Integer.parseInt(report.group(1));
    int last = report.group(2).isEmpty() ? first : Integer.parseInt(report.group(2));
    assertThat(output("consume keyed" + READ_ALL).lines().map(Integer::valueOf))
        .containsExactlyElementsOf(
            IntStream.rangeClosed(1, Integer.parseInt(report.group(3)))
                .filter(line -> line < first || line > last)
                .boxed()
                .toList());
  }

  @Test
  void aTimestampInSecondsGetsAWarning() {
    String line = "{\"value\":\"v\",\"timestamp\":1798503229}\n";

    assertThat(run(line + line, "produce seconds --format json").requireSuccess().err())
        .containsOnlyOnce("1970-01-21");
  }

  @Test
  void offsetsAreResetByPartitionShiftedAndResetInAllTopics() throws IOException {
    output("topic create one -p 2");
    output("topic create two -p 1");
    fill("one", 0, 5);
    fill("one", 1, 5);
    fill("two", 0, 3);
    String reset = "group reset-offsets g ";
    run("", reset + "--all-topics --to latest").requireRejected(1, "no committed offset");
    output(reset + "--topic one -p 1 --to 4");
    output(reset + "--topic two --to 1");

    CommandUnderTest shifted = run("", reset + "--topic one --shift-by -1").requireSuccess();
    assertThat(shifted.err()).contains("no offset for one-0");
    assertThat(committed()).containsExactly("3", "1");
    assertThat(run("", reset + "--all-topics --shift-by -2").requireSuccess().err())
        .contains("two-0 has offsets 0 to 3; -1 is out of range");
    assertThat(committed()).containsExactly("1", "0");
    output(reset + "--all-topics --to latest");
    assertThat(committed()).containsExactly("5", "3");
  }

  private static List<String> committed() throws IOException {
    return json("group describe g").get("partitions").findValuesAsText("currentOffset");
  }

  @Test
  void theClusterIdIsThatOfTheLogDirectory() throws IOException {
    assertThat(Files.readString(folder.resolve("meta.properties"), UTF_8))
        .contains("cluster.id=" + output("cluster-id"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          consume empty --last 0                                  | from 1 to
          consume empty -o -9223372036854775808                   | from 1 to
          consume empty --last 1 --from-beginning                 | only one of
          consume empty --last 1 --group g                        | cannot be combined
          consume empty --from-time 1h-ago --consistency eventual | cannot be combined
          consume empty --from-time 2026-01-31                    | with its zone
          consume empty -e --group g                              | --timeout-ms
          consume empty --format json --print-offset              | prints all fields
          produce empty --tombstones                              | needs --key-separator
          produce empty --format json --key-separator :           | apply to text
          topic delete-records empty --before now                 | earliest, latest or an offset
          topic delete-records empty --before 2999-01-01T00:00Z   | in the future
          group reset-offsets g --to latest                       | --topic or --all-topics
          group reset-offsets g --all-topics -p 0 --to latest     | --partition needs --topic
          group reset-offsets g --topic empty                     | --to or --shift-by
          lost-tail replay 1:empty-0:4-4                          | --offsets or --all
          lost-tail replay 1:empty-0:4-4 --offsets 9-4            | ascending ranges
          """)
  void contradictoryOptionsAreRejected(String command, String remedy) {
    run("", command).requireRejected(2, remedy);
  }
}
