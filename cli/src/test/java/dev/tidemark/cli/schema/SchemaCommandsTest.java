package dev.tidemark.cli.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Http;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SchemaCommandsTest {
  private static final String ORDER =
      """
      {"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}%s]}
      """;

  @TempDir static Path dir;
  private static BrokerProcess node;

  @BeforeAll
  static void start() throws Exception {
    node =
        BrokerProcess.start(
            Map.of(
                "listeners",
                "PLAINTEXT://127.0.0.1:0",
                "log.dirs",
                dir.resolve("data").toString(),
                "tidemark.schemas.listener",
                "127.0.0.1:0"),
            true);
  }

  @AfterAll
  static void stop() throws Exception {
    node.kill();
  }

  private static String url() {
    return "http://127.0.0.1:" + node.schemasPort();
  }

  private static CommandUnderTest plain(String line, String input) {
    return CommandUnderTest.against("127.0.0.1:" + node.port(), input, line);
  }

  private static CommandUnderTest run(String line, String input) {
    return plain(line + " --registry " + url(), input);
  }

  private static String out(String line) {
    return run(line, "").requireSuccess().out();
  }

  private static Path file(String name, String text) throws IOException {
    return Files.writeString(dir.resolve(name), text);
  }

  @Test
  void aSchemaIsCheckedRegisteredListedAndDeleted() throws IOException {
    Path breaking =
        file("breaking.avsc", ORDER.formatted(", {\"name\": \"note\", \"type\": \"string\"}"));

    assertThat(out("schema register life-value " + file("first.avsc", ORDER.formatted(""))))
        .startsWith("life-value has this schema as version 1");
    CommandUnderTest check = run("schema check life-value " + breaking, "");
    check.requireRejected(ExitCodes.FAILURE, "incompatible");
    assertThat(check.out()).contains("field 'note'", "needs a default");
    run("schema register life-value " + breaking, "")
        .requireRejected(ExitCodes.FAILURE, "BACKWARD", "field 'note'");
    assertThat(out("schema config life-value --compatibility none"))
        .isEqualToIgnoringNewLines("compatibility=NONEmode=READWRITE");
    out("schema register life-value " + breaking);
    assertThat(out("schema list")).containsPattern("life-value +2 +\\d+ +AVRO");
    assertThat(
            run("schema register life-value - --type avro", out("schema get life-value 1")).out())
        .contains("as version 1");
    assertThat(out("schema delete life-value 1")).contains("Soft-deleted version 1 of life-value.");
    run("schema delete life-value 1", "").requireRejected(ExitCodes.FAILURE, "Add --permanent");
    run("schema config life-value --mode import", "")
        .requireRejected(ExitCodes.FAILURE, "Add --force");
    assertThat(out("schema config life-value --mode import --force")).contains("IMPORT");
    out("schema config life-value --mode default");
    assertThat(out("schema list life-value --deleted")).contains("1 (deleted)");
    assertThat(out("schema config life-value --compatibility default")).contains("BACKWARD");
  }

  @Test
  void whatConsumePrintsCanBeProducedAgain() throws IOException {
    out("schema register orders-value " + file("order.avsc", ORDER.formatted("")));
    out(
        "schema register money.proto "
            + file("money.proto", "syntax = \"proto3\"; message Money { int32 cents = 1; }"));
    out(
        "schema register orders-key "
            + file(
                "key.proto",
                "syntax = \"proto3\"; import \"money.proto\"; message A {} message Key { Money m = 1; }")
            + " --reference money.proto=money.proto");
    String schemas = " --value-schema orders-value --key-schema orders-key --key-message Key";
    run(
            "produce orders --key-separator |" + schemas,
            "{\"m\":{\"cents\":1}}|{\"id\":9007199254740993}\n")
        .requireSuccess();
    plain("produce orders --format json", "{\"value\":\"text\"}\n{\"valueBase64\":\"AAAAA+cC\"}\n")
        .requireSuccess();

    CommandUnderTest text =
        run("consume orders --from-beginning -e --decode --key-separator |", "");
    assertThat(text.out())
        .startsWith("{\"m\":{\"cents\":1}}|{\"id\":9007199254740993}\nnull|text\n");
    assertThat(text.err()).contains("Schema 999 not found");
    String first = out("consume orders --from-beginning --max-messages 1 --decode --format json");
    assertThat(first).contains("\"valueJson\":{\"id\":9007199254740993}", "\"message\":\"Key\"");
    run("produce copy --format json" + schemas.replace(" --key-message Key", ""), first)
        .requireSuccess();
    assertThat(plain("consume copy --from-beginning -e --key-separator |", "").out())
        .isEqualTo(
            plain("consume orders --from-beginning --max-messages 1 --key-separator |", "").out());
    plain("produce copy --format json", first).requireRejected(ExitCodes.FAILURE, "--key-schema");
    run("produce copy --value-schema orders-value", "{\"id\":1}\n{\"id\":\"x\"}\n")
        .requireRejected(ExitCodes.FAILURE, "line 2", "field 'id'", "1 record written");
  }

  @Test
  void mistakesNameTheirRemedy() throws IOException {
    assertThat(
            run("schema check typo-value " + file("t.avsc", "\"int\""), "").requireSuccess().err())
        .contains("typo-value has no schema yet");
    run("schema check t.avsc typo-value", "")
        .requireRejected(ExitCodes.FAILURE, "there is no file typo-value");
    plain("schema list", "").requireRejected(ExitCodes.USAGE, "--registry URL");
    plain("schema list --registry localhost:8081", "").requireRejected(ExitCodes.USAGE, "http://");
    plain("consume t --decode --registry http://127.0.0.1:" + FreePorts.take(1).get(0), "")
        .requireRejected(ExitCodes.FAILURE, "accepts no connection", "tidemark.schemas.listener");
    run("produce t --value-schema missing", "1\n")
        .requireRejected(ExitCodes.FAILURE, "'missing' not found", "schema list");
    run("schema register s " + file("s.json", "{\"type\":\"string\"}"), "")
        .requireRejected(ExitCodes.USAGE, "--type");
    run("schema register s " + file("s.proto", "message M {\n  int32 a }"), "")
        .requireRejected(ExitCodes.FAILURE, "Invalid PROTOBUF schema", ":2:");
  }

  @Test
  void theListenerHasOneFormOfErrorAndDeniesOtherSitesPages() throws Exception {
    var foreign =
        Http.send(
            "POST",
            url() + "/subjects/s/versions",
            "{}".getBytes(UTF_8),
            "Origin",
            "https://other.example");
    var compressed =
        Http.send(
            "POST",
            url() + "/subjects/s/versions",
            "{}".getBytes(UTF_8),
            "Content-Encoding",
            "gzip");

    assertThat(Http.json(foreign).get("error_code").asInt()).isEqualTo(403);
    assertThat(Http.json(compressed).get("error_code").asInt()).isEqualTo(415);
    assertThat(
            Http.json(Http.send("GET", url() + "/metrics", new byte[0])).get("error_code").asInt())
        .isEqualTo(404);
  }
}
