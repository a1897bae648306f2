package dev.tidemark.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.rest.Access;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class SchemaAccessTest {
  private final TestNode admin = TestNode.on(new MemoryLog());

  /** Each grant is OPERATION:TOPIC, and implies Describe. */
  private TestNode user(String... grants) {
    return admin.as(
        new Access() {
          @Override
          public Set<String> describable(Collection<String> topics) {
            return topics.stream()
                .filter(topic -> Arrays.stream(grants).anyMatch(one -> one.endsWith(":" + topic)))
                .collect(Collectors.toSet());
          }

          @Override
          public void require(Operation operation, String topic) {
            if (operation == Operation.DESCRIBE
                ? describable(List.of(topic)).isEmpty()
                : !List.of(grants).contains(operation + ":" + topic)) {
              requireOnCluster();
            }
          }

          @Override
          public void requireOnCluster() {
            throw RegistryError.FORBIDDEN.because("denied");
          }
        });
  }

  private static ObjectNode listOf(String subject) {
    return TestNode.body(
        "AVRO", "{'type':'array','items':'Parcel'}", new SchemaReference("Parcel", subject, 1));
  }

  @Test
  void aUserSeesTheSubjectsOfTheirTopicsAndWhatThoseReference() {
    int shared = admin.register("shared", TestNode.avro("id:string"));
    int secret = admin.register("salaries-value", TestNode.avro("euros:long"));
    admin.register("orders-value", listOf("shared"));
    TestNode reader = user("DESCRIBE:orders");

    assertThat(reader.text("GET /subjects")).isEqualTo("['orders-value']");
    assertThat(reader.call("GET /schemas")).hasSize(1);
    assertThat(reader.call("GET /subjects/shared/versions/1").get("id").asInt()).isEqualTo(shared);
    assertThat(reader.call("GET /schemas/ids/" + shared).get("subject").asText())
        .isEqualTo("shared");
    for (String hidden :
        List.of(
            "/schemas/ids/" + secret,
            "/schemas/ids/" + secret + "/subjects",
            "/subjects/salaries-value/versions/1",
            "/subjects/missing/versions/1",
            "/subjects/shared/versions",
            "/config/salaries-value")) {
      assertThat(reader.error("GET " + hidden)).as(hidden).isEqualTo(RegistryError.FORBIDDEN);
    }
  }

  @Test
  void aReferenceIsNoWayToReadAHiddenSchema() {
    admin.register("salaries-value", TestNode.avro("euros:long"));

    for (String path :
        List.of(
            "/subjects/orders-value/versions", "/compatibility/subjects/orders-value/versions")) {
      assertThat(user("WRITE:orders").failure("POST " + path, listOf("salaries-value")).error())
          .isEqualTo(RegistryError.FORBIDDEN);
    }
  }

  @Test
  void eachChangeNeedsItsOwnPermission() {
    TestNode producer = user("WRITE:orders");
    producer.register("orders-key", TestNode.avro("id:string"));

    assertThat(producer.error("DELETE /subjects/orders-key")).isEqualTo(RegistryError.FORBIDDEN);
    assertThat(producer.failure("PUT /config/orders-key", "{'compatibility':'NONE'}"))
        .hasMessage("denied");
    TestNode owner = user("ALTER_CONFIGS:orders", "DELETE:orders", "WRITE:orders");
    owner.call("PUT /config/orders-key", "{'compatibility':'NONE'}");
    assertThat(owner.failure("PUT /config", "{'compatibility':'NONE'}")).hasMessage("denied");
    assertThat(owner.failure("PUT /mode/orders-value", "{'mode':'IMPORT'}")).hasMessage("denied");
    admin.call("PUT /mode/orders-value", "{'mode':'IMPORT'}");
    assertThat(
            owner.failure(
                "POST /subjects/orders-value/versions", TestNode.avro("kg:int").put("id", 9)))
        .hasMessage("denied");
    assertThat(owner.text("DELETE /subjects/orders-key")).isEqualTo("[1]");
  }
}
