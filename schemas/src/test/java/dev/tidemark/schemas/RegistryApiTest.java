package dev.tidemark.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RegistryApiTest {
  private final MemoryLog log = new MemoryLog();
  private final TestNode node = TestNode.on(log);

  private static ObjectNode avro(String... fields) {
    return TestNode.avro(fields);
  }

  @Test
  void aSchemaHasOneIdInAllSubjectsAndLayouts() {
    int id = node.register("a-value", avro("id:string"));

    assertThat(
            node.register(
                "a-value",
                TestNode.body("AVRO", TestNode.record("id:string").replace(",", " ,\n"))))
        .isEqualTo(id);
    assertThat(node.register("b%2Fc+d", avro("id:string"))).isEqualTo(id);
    assertThat(node.text("GET /schemas/ids/" + id + "/subjects/")).isEqualTo("['a-value','b/c+d']");
    assertThat(node.text("GET /subjects/a-value/versions")).isEqualTo("[1]");
    assertThat(node.text("GET /subjects/a-value/versions/-1/schema"))
        .isEqualTo(TestNode.record("id:string"));
    String guid = node.call("GET /schemas/ids/" + id).get("guid").asText();
    assertThat(node.call("GET /schemas/guids/" + guid).get("id").asInt()).isEqualTo(id);
  }

  @Test
  void readsCreateNoTopic() {
    assertThat(node.text("GET /subjects?limit=-1&anything=1")).isEqualTo("[]");
    assertThat(node.text("GET /associations/resources/-/orders")).isEqualTo("[]");
    assertThat(
            node.call("POST /compatibility/subjects/a/versions/latest", avro("id:string"))
                .get("is_compatible")
                .asBoolean())
        .isTrue();
    assertThat(node.error("GET /schemas/ids/1")).isEqualTo(RegistryError.SCHEMA_NOT_FOUND);
    assertThat(node.error("PATCH /subjects")).isEqualTo(RegistryError.WRONG_METHOD);
    assertThat(log.knownTopicId()).isEmpty();
  }

  @Test
  void onlyATransitiveLevelLooksBeyondTheLatestVersion() {
    node.register("a", avro("id:string"));
    node.register("a", avro("id:string", "kg:int:1"));
    node.call("PUT /config/a", "{'compatibility':'backward_transitive'}");

    assertThat(node.failure("POST /subjects/a/versions", avro("id:string", "kg:int")))
        .hasMessageContainingAll(
            "BACKWARD_TRANSITIVE", "version 1", "field 'kg'", "needs a default");
    node.call("DELETE /config/a");
    assertThat(node.register("a", avro("id:string", "kg:int"))).isEqualTo(3);
  }

  @Test
  void aSoftDeletionKeepsIdsAndNumbersAndAPermanentOneFreesNoId() {
    int id = node.register("a", avro("id:string"));

    assertThat(node.error("DELETE /subjects/a?permanent=true"))
        .isEqualTo(RegistryError.SUBJECT_NOT_SOFT_DELETED);
    node.call("DELETE /subjects/a");
    assertThat(node.call("GET /schemas/ids/" + id).get("deleted").asBoolean()).isTrue();
    assertThat(node.call("POST /subjects/a/versions", avro("kg:int")).get("version").asInt())
        .isEqualTo(2);
    node.call("DELETE /subjects/a/versions/latest");
    assertThat(node.text("DELETE /subjects/a?permanent=true")).isEqualTo("[1,2]");
    assertThat(node.error("GET /schemas/ids/" + id)).isEqualTo(RegistryError.SCHEMA_NOT_FOUND);
    log.compact();
    assertThat(TestNode.on(log).register("a", avro("id:string"))).isEqualTo(3);
  }

  @Test
  void aReferencedVersionStaysForAsLongAsAnyReadableSchemaNeedsIt() {
    node.register("parcel", avro("id:string"));
    int id =
        node.register(
            "load",
            TestNode.body(
                "AVRO",
                "{'type':'array','items':'Parcel'}",
                new SchemaReference("Parcel", "parcel", -1)));

    assertThat(node.call("GET /schemas/ids/" + id).at("/references/0/version").asInt())
        .isEqualTo(1);
    assertThat(node.failure("DELETE /subjects/parcel", "")).hasMessageContaining("[load]");
    node.call("DELETE /subjects/load");
    node.call("DELETE /subjects/parcel");
    assertThat(node.error("DELETE /subjects/parcel?permanent=true"))
        .isEqualTo(RegistryError.REFERENCED);
  }

  @Test
  void modesDecideWhatMayChange() {
    int id = node.register("a", avro("id:string"));
    node.call("PUT /mode/a", "{'mode':'READWRITE'}");
    node.call("PUT /mode", "{'mode':'READONLY_OVERRIDE'}");

    assertThat(node.register("a", avro("id:string"))).isEqualTo(id);
    assertThat(node.error("DELETE /subjects/a")).isEqualTo(RegistryError.NOT_PERMITTED);
    assertThat(node.failure("PUT /mode", "{'mode':'IMPORT'}")).hasMessageContaining("force=true");
    node.call("PUT /mode?force=true", "{'mode':'IMPORT'}");
    assertThat(node.failure("POST /subjects/b/versions", avro("kg:int").put("id", id)))
        .hasMessageContaining("another schema");
    assertThat(node.register("b", avro("kg:int").put("id", 40).put("version", 7))).isEqualTo(40);
    node.call("DELETE /mode");
    assertThat(node.call("POST /subjects/b/versions", avro("kg:long")).toString())
        .contains("\"version\":8,\"id\":41");
  }

  @Test
  void whatIsLeftOutIsRejectedAndNotIgnored() {
    ObjectNode encrypted =
        avro("id:string")
            .set("ruleSet", JsonText.parse("{\"domainRules\":[{\"type\":\"ENCRYPT\"}]}"));

    assertThat(node.failure("POST /subjects/a/versions", encrypted))
        .hasMessageContaining("Rules are not supported");
    assertThat(node.failure("PUT /config", "{'compatibility':'FULL','validateFields':true}"))
        .hasMessageContaining("validateFields");
    assertThat(node.failure("POST /subjects/:.test:a/versions", avro("id:string")))
        .hasMessageContaining("Contexts");
    assertThat(node.register("a", avro("id:string").putNull("ruleSet").putNull("metadata")))
        .isEqualTo(1);
  }

  @Test
  void aFullRegistryStillDeletes() {
    TestNode small = TestNode.on(log, 4_000);
    IntStream.range(0, 3).forEach(i -> small.register("s" + i, avro("f" + i + ":int")));

    assertThat(small.failure("POST /subjects/more/versions", avro("id:string")))
        .hasMessageContaining("-Xmx");
    small.call("DELETE /subjects/s0");
    small.call("DELETE /subjects/s0?permanent=true");
    assertThat(small.register("more", avro("id:string"))).isEqualTo(4);
  }
}
