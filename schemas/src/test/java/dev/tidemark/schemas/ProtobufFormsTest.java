package dev.tidemark.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ApiProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.StructProto;
import com.google.protobuf.TypeProto;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProtobufFormsTest {
  private static final String RICH =
      """
      // A comment.
      syntax = "proto3";
      package shop.v1;
      import "google/protobuf/timestamp.proto";
      import "google/type/money.proto";
      import "confluent/meta.proto";
      import "confluent/type/decimal.proto";
      option java_package = "com.shop";
      option (unknown.setting) = { on: true names: ["a", "b"] };
      message Order {
        reserved 9, 20 to 30;
        reserved "fax";
        message Line { string sku = 1 [json_name = "SKU", deprecated = true]; }
        map<string, Line> lines_by_sku = 2;
        message Note {}
        oneof pay { string card = 4 [(confluent.field_meta).tags = "PII", (confluent.field_meta).doc = "ä\\"b"]; bool cash = 3; }
        optional int32 priority = 1;
        .google.protobuf.Timestamp at = 5;
        google.type.Money total = 6;
        confluent.type.Decimal rate = 7 [(confluent.field_meta) = { params: [{ key: "scale", value: "2" }] }];
        repeated State states = 8 [packed = false];
        .shop.v1.Line other = 10;
      }
      message Line {}
      enum State { option allow_alias = true; NEW = 0; OPEN = 0; BAD = -1; reserved 5; }
      service Orders { rpc Watch (Order) returns (stream Order.Line); }
      """;

  private final TestNode node = TestNode.on(new MemoryLog());

  private static ObjectNode body(String text) {
    return new SchemaText("PROTOBUF", text, List.of()).writeTo(JsonText.object());
  }

  private String stored(int id, String query) {
    return node.call("GET /schemas/ids/" + id + query).get("schema").asText();
  }

  @Test
  void textAndDescriptorHaveOneIdAndLoseNothing() throws IOException {
    int id = node.register("text", body(RICH));

    assertThat(node.register("printed", body(stored(id, "")))).isEqualTo(id);
    assertThat(node.register("serialized", body(stored(id, "?format=serialized")))).isEqualTo(id);
    assertThat(stored(id, ""))
        .contains(
            "reserved 20 to 30;",
            "json_name = \"SKU\"",
            "doc: \"ä\\\"b\" tags: \"PII\"",
            "(unknown.setting) = { on: true",
            "optional int32",
            "packed = false",
            "stream Order.Line",
            ".Line other");
    var order =
        FileDescriptorProto.parseFrom(Base64.getDecoder().decode(stored(id, "?format=serialized")))
            .getMessageType(0);
    assertThat(order.getNestedTypeList())
        .extracting(one -> one.getName())
        .containsExactly("Line", "LinesBySkuEntry", "Note");
  }

  @Test
  void theDescriptorsThatProtocHasMadeSurviveBeingStoredAsText() throws IOException {
    for (FileDescriptor file :
        List.of(StructProto.getDescriptor(), TypeProto.getDescriptor(), ApiProto.getDescriptor())) {
      String sent = Base64.getEncoder().encodeToString(file.toProto().toByteArray());
      int id = node.register(file.getName().replace('/', '.'), body(sent));

      var served =
          FileDescriptorProto.parseFrom(
              Base64.getDecoder().decode(stored(id, "?format=serialized")));
      assertThat(served.toBuilder().setName(file.getName()).toString())
          .isEqualTo(file.toProto().toString().replaceAll(" *json_name: .*\n", ""));
    }
  }

  @Test
  void proto2KeepsItsDefaultsAndExtensions() {
    String text =
        "message M { extensions 100 to max; required string s = 1 [default = 'a\\nb']; optional bytes b = 2 [default = '\\001']; optional double d = 3 [default = -inf]; } extend M { optional int32 e = 100; }";

    assertThat(stored(node.register("a", body(text)), ""))
        .contains("100 to max", "\"a\\nb\"", "\"\\001\"", "-inf", "extend M {");
  }

  @Test
  void normalizingSortsFieldsButNotMessages() {
    String file = "syntax = 'proto3'; message B { %s } message A {}";
    int id = node.register("a", body(file.formatted("int32 x = 1; int32 y = 2;")));
    ObjectNode reordered = body(file.formatted("int32 y = 2; int32 x = 1;"));

    assertThat(node.call("POST /subjects/b/versions?normalize=true", reordered).get("id").asInt())
        .isEqualTo(id);
    assertThat(node.register("a", reordered)).isNotEqualTo(id);
  }
}
