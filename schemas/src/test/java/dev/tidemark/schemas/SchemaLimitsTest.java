package dev.tidemark.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.schemas.codec.SchemaParser;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SchemaLimitsTest {
  private final MemoryLog log = new MemoryLog();
  private final TestNode node = TestNode.on(log);

  private void assertRejected(String type, String schema, String reason) {
    RegistryException failure =
        node.failure("POST /subjects/s/versions", TestNode.body(type, schema));
    assertThat(failure).hasMessageContaining(reason);
    assertThat(failure.error()).isEqualTo(RegistryError.INVALID_SCHEMA);
  }

  private static String joined(int count, IntFunction<String> item, String separator) {
    return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(separator));
  }

  @Test
  void aSchemaThatIsTooLargeOrTooDeepIsRejected() {
    assertRejected("AVRO", " ".repeat(SchemaParser.MAX_CHARS) + "'int'", "the limit is");
    assertRejected(
        "AVRO", "{'type':'array','items':".repeat(5_000) + "'int'" + "}".repeat(5_000), "nested");
    assertRejected("JSON", "{'items':".repeat(5_000) + "{}" + "}".repeat(5_000), "nested");
    assertRejected("PROTOBUF", "message M {".repeat(40) + "}".repeat(40), "nested");
    assertRejected("PROTOBUF", "message M {".repeat(30_000) + "}".repeat(30_000), "nested");
    assertRejected(
        "JSON",
        "{'$defs':{"
            + joined(5_000, i -> "'d%d':{'$ref':'#/$defs/d%d'}".formatted(i, i + 1), ",")
            + ",'d5000':{}}}",
        "references follow each other");
  }

  @Test
  void aCircularSchemaIsRejected() {
    assertRejected("AVRO", TestNode.record("self:Parcel"), "circular");
    assertRejected(
        "AVRO",
        "{'type':'record','name':'A','fields':[{'name':'b','type':{'type':'record','name':'B','fields':[{'name':'a','type':'A'}]}}]}",
        "circular");
    assertRejected("JSON", "{'allOf':[{'$ref':'#'}]}", "circular");
    assertRejected("JSON", "{'minimum':'0'}", "minimum must be a number");
    assertRejected("JSON", "{'required':'n'}", "required must be an array");
    for (int i = 0; i < 2; i++) {
      log.write(
          "{'keytype':'SCHEMA','subject':'r%d','version':1,'magic':1}".formatted(i),
          "{'id':%d,'schemaType':'JSON','schema':'{}','references':[{'name':'r','subject':'r%d','version':1}]}"
              .formatted(i + 1, 1 - i));
    }
    assertThat(
            node.failure(
                "POST /subjects/s/versions",
                TestNode.body("JSON", "{}", new SchemaReference("r", "r0", 1))))
        .hasMessageContaining("circular");
  }

  @Test
  void nothingIsEverFetched() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String url = "http://127.0.0.1:" + server.getLocalPort() + "/a.json";

      assertRejected("JSON", "{'$ref':'" + url + "'}", "fetches nothing");
      assertRejected("JSON", "{'$ref':'classpath:draft-07/schema'}", "fetches nothing");
      assertRejected(
          "PROTOBUF", "import 'google/type/../../META-INF/a.proto';", "not among its references");
      node.register(
          "s",
          TestNode.body(
              "JSON",
              "{'$schema':'%1$s','$id':'%1$s','items':{'$dynamicRef':'%1$s#a'}}".formatted(url)));
      assertThat(node.codec().encoder("s", null).apply("[1]")).isNotEmpty();

      server.setSoTimeout(1);
      assertThatThrownBy(server::accept).isInstanceOf(SocketTimeoutException.class);
    }
  }

  @Test
  void workThatWouldTakeExponentialTimeEnds() {
    String doubling =
        joined(
            40,
            i ->
                "'d%d':{'anyOf':[{'$ref':'#/$defs/d%2$d'},{'$ref':'#/$defs/d%2$d'}]}"
                    .formatted(i, i + 1),
            ",");
    String schema = "{'$ref':'#/$defs/d0','$defs':{" + doubling + ",'d40':{'type':'%s'}}}";
    node.register("s", TestNode.body("JSON", schema.formatted("string")));
    node.register("slow", TestNode.body("JSON", "{'pattern':'^(a+)+$'}"));

    assertThat(
            node.failure(
                "POST /subjects/s/versions", TestNode.body("JSON", schema.formatted("null"))))
        .hasMessageContaining("too complex");
    assertThatThrownBy(() -> node.codec().encoder("s", null).apply("1"))
        .hasMessageContaining("steps");
    assertThatThrownBy(
            () -> node.codec().encoder("slow", null).apply('"' + "a".repeat(100) + "b\""))
        .hasMessageContaining("pattern");
  }
}
