package dev.tidemark.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.schemas.format.ParsedSchema;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RecordCodecTest {
  private static final String ORDER =
      """
      {'type':'record','name':'Order','namespace':'shop','fields':[
        {'name':'id','type':'long'},
        {'name':'note','type':['null','string'],'default':null},
        {'name':'lines','type':{'type':'array','items':{'type':'map','values':'double'}},'default':[]},
        {'name':'next','type':['null','Order'],'default':null}]}
      """;

  private final TestNode node = TestNode.on(new MemoryLog());

  private byte[] encode(String message, String json) {
    return node.codec().encoder("s", message).apply(json.replace('\'', '"'));
  }

  private String decode(byte[] bytes) {
    return node.codec().decode(bytes, null).content().json().replace('"', '\'');
  }

  private static byte[] hex(String text) {
    return HexFormat.of().parseHex(text.replace(" ", ""));
  }

  @Test
  void avroTakesPlainJsonAndPrintsWhatItCanReadAgain() {
    node.register("s", TestNode.body("AVRO", ORDER));
    byte[] bytes =
        encode(null, "{'id':9007199254740993,'note':'a','lines':[{'kg':1.5}],'next':{'id':1}}");

    assertThat(decode(bytes))
        .isEqualTo(
            "{'id':9007199254740993,'note':{'string':'a'},'lines':[{'kg':1.5}],'next':{'shop.Order':{'id':1,'note':null,'lines':[],'next':null}}}");
    assertThat(encode(null, decode(bytes))).isEqualTo(bytes);
    assertThat(encode(null, "{'id':1,'note':'a'}")).isEqualTo(hex("00 00000001 02 020261 00 00"));
    assertThatThrownBy(() -> encode(null, "{'id':1,'next':{'id':'x'}}"))
        .hasMessageContaining("field 'next.id' must be of the type long");
    assertThatThrownBy(() -> encode(null, "{'id':1,'nte':'a'}"))
        .hasMessageContaining("field 'nte' is not in Order");
  }

  @Test
  void anAvroDecimalIsANumber() {
    node.register(
        "s",
        TestNode.body(
            "AVRO",
            """
            {'type':'record','name':'Payment','fields':[
              {'name':'a','type':['null',{'type':'bytes','logicalType':'decimal','precision':4,'scale':2}]},
              {'name':'b','default':'01','type':{'type':'fixed','name':'F','size':2,'logicalType':'decimal','precision':4}}]}
            """));
    byte[] bytes = hex("00 00000001 02 04 07cf ffff");

    assertThat(encode(null, "{'a':'19.99','b':-1}")).isEqualTo(bytes);
    assertThat(decode(bytes)).isEqualTo("{'a':{'bytes':19.99},'b':-1}");
    assertThat(encode(null, decode(bytes))).isEqualTo(bytes);
    assertThat(encode(null, "{'a':0}")).isEqualTo(hex("00 00000001 02 02 00 3031"));
    for (String wrong : List.of("100", "0.001", "'ab'", "1e999999999")) {
      assertThatThrownBy(() -> encode(null, "{'a':" + wrong + "}"))
          .hasMessageContaining("field 'a' must be a number with at most 2 digits");
    }
  }

  @Test
  void aPatternBeyondRe2BlocksNoRecord() {
    node.register(
        "s",
        TestNode.body(
            "JSON",
            "{'properties':{'a':{'pattern':'^(?!x)'},'b':{'pattern':'^.{1,2000}$'},'c':{'pattern':'^[\\\\u0061]$'}}}"));

    assertThat(decode(encode(null, "{'a':'y','b':'y','c':'a'}"))).contains("'c':'a'");
    assertThatThrownBy(() -> encode(null, "{'c':'b'}")).hasMessageContaining("field 'c'");
  }

  @Test
  void aProtobufIndexNeverNamesAMapsEntry() {
    node.register(
        "s",
        TestNode.body(
            "PROTOBUF",
            "syntax = 'proto3'; message A { map<string, string> tags = 1; message In { string s = 1; } }"));

    assertThat(decode(hex("00 00000001 040000 0a0178"))).isEqualTo("{'s':'x'}");
  }

  @Test
  void avroBytesHaveNoLength() {
    node.register("s", TestNode.body("AVRO", "'bytes'"));

    assertThat(encode(null, "'a\\u00ff'")).isEqualTo(hex("00 00000001 61ff"));
    assertThat(decode(hex("00 00000001 6162"))).isEqualTo("'ab'");
  }

  @Test
  void protobufNamesItsMessageInTheRecordOrInAHeader() {
    node.register(
        "s",
        TestNode.body(
            "PROTOBUF",
            "syntax = 'proto3'; package p; message A { int32 n = 1; } message B { message C { string long_name = 1; } }"));
    UUID guid = UUID.fromString(node.call("GET /schemas/ids/1").get("guid").asText());
    byte[] header =
        ByteBuffer.allocate(20)
            .put((byte) 1)
            .putLong(guid.getMostSignificantBits())
            .putLong(guid.getLeastSignificantBits())
            .put(hex("040200"))
            .array();

    assertThat(encode(null, "{'n':1}")).isEqualTo(hex("00 00000001 00 0801"));
    assertThat(encode("B.C", "{'longName':'a'}")).isEqualTo(hex("00 00000001 040200 0a0161"));
    assertThat(decode(hex("00 00000001 0801"))).as("without indexes").isEqualTo("{'n':1}");
    assertThat(decode(hex("00 00000001 00"))).isEqualTo("{'n':0}");
    assertThat(node.codec().decode(hex("0a0161"), header).content())
        .isEqualTo(new ParsedSchema.Content("{\"long_name\":\"a\"}", "p.B.C"));
  }

  @Test
  void jsonIsValidatedThroughItsReferences() {
    node.register(
        "sku",
        TestNode.body(
            "JSON",
            "{'$id':'https://shop.example/sku.json','$defs':{'code':{'type':'string','pattern':'^[A-Z]+$'}}}"));
    node.register(
        "s",
        TestNode.body(
            "JSON",
            "{'properties':{'sku':{'$ref':'sku.json#/$defs/code'}}}",
            new SchemaReference("sku.json", "sku", 1)));

    assertThat(decode(encode(null, "{ 'sku':'AB', 'euros':1.10 }")))
        .isEqualTo("{'sku':'AB','euros':1.10}");
    assertThatThrownBy(() -> encode(null, "{'sku':'ab'}"))
        .hasMessageContainingAll("field 'sku'", "pattern");
  }

  @Test
  void aRecordCannotMakeTheDecoderAllocateWhatItClaims() {
    node.register("a", TestNode.body("AVRO", "'string'"));
    node.register("b", TestNode.body("AVRO", "{'type':'array','items':'null'}"));

    assertThatThrownBy(() -> decode(hex("00 00000001 feffffff07")))
        .hasMessageContaining("ends too early");
    assertThatThrownBy(() -> decode(hex("00 00000002 feffffff07")))
        .hasMessageContaining("more than");
    assertThatThrownBy(() -> decode(hex("00 00000003 00")))
        .hasMessageContaining("Schema 3 not found");
  }
}
