package dev.tidemark.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.acl.CapturedLog;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.image.MetadataImage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends every version of every API that a broker or controller advertises as an anonymous user, as
 * users who lack one permission or all, and as one with exactly the permissions needed.
 */
class AuthorizationWalkTest {
  @TempDir Path folder;

  @Test
  void everyApiRequiresExactlyItsPermissions() throws Exception {
    List<AclCase> cases = AclCase.load();
    try (AclWalk walk = new AclWalk(cases)) {
      BrokerProcess node = start(walk, folder);
      try {
        walk.prepare();
        List<AclWalk.Result> results = walk.run();

        assertThat(AclWalk.violations(results)).isEmpty();
        assertThat(results)
            .filteredOn(one -> !one.asked().flags().contains("alone"))
            .as("closed connections")
            .noneMatch(one -> one.response().has("connection"));
        List<String> uncovered = advertised(results, false);
        uncovered.addAll(advertised(results, true));
        cases.forEach(
            one -> uncovered.remove(describe(one.api(), one.version(), one.atController())));
        assertThat(uncovered).as("missing from src/test/differential/authorization").isEmpty();
        sendTheDifferentialScriptAnonymously(walk, node);
      } finally {
        node.stop();
      }
    }
  }

  /**
   * The script's unusual and invalid requests reach the ACL rules before any handler has validated
   * them.
   */
  private static void sendTheDifferentialScriptAnonymously(AclWalk walk, BrokerProcess node)
      throws Exception {
    MetadataImage before = node.query(NodeInsight::applied);
    try (CapturedLog errors = new CapturedLog("dev.tidemark", Level.SEVERE);
        CapturedLog denials = new CapturedLog("kafka.authorizer.logger", Level.INFO)) {
      for (byte[] frame : ScriptFrames.all(before.topics().getTopic("orders").id().toString())) {
        try (WireConnection wire = new WireConnection(walk.port(false, true))) {
          wire.send(ByteBuffer.wrap(frame));
          var _ = wire.receive();
        }
      }
      assertThat(errors.lines()).isEmpty();
      assertThat(denials.lines()).isNotEmpty();
    }
    MetadataImage after = node.query(NodeInsight::applied);
    assertThat(
            List.of(
                after.topics(),
                after.configs(),
                after.acls(),
                after.features(),
                after.scram(),
                after.clientQuotas()))
        .isEqualTo(
            List.of(
                before.topics(),
                before.configs(),
                before.acls(),
                before.features(),
                before.scram(),
                before.clientQuotas()));
  }

  static BrokerProcess start(AclWalk walk, Path folder) throws Exception {
    Map<String, String> properties = walk.serverProperties();
    properties.put("log.dirs", folder.toString());
    return BrokerProcess.start(
        properties, new FormatOptions(null, FormatOptions.Voters.STANDALONE, ""));
  }

  private static List<String> advertised(List<AclWalk.Result> results, boolean controller) {
    JsonNode apis =
        results.stream()
            .filter(one ->
                one.asked().api() == ApiKeys.API_VERSIONS
                    && one.asked().atController() == controller)
            .findFirst()
            .orElseThrow()
            .response()
            .required("apiKeys");
    List<String> all = new ArrayList<>();
    for (JsonNode one : apis) {
      ApiKeys api = ApiKeys.forId(one.get("apiKey").asInt());
      for (int version = api.oldestVersion(); version <= one.get("maxVersion").asInt(); version++) {
        all.add(describe(api, version, controller));
      }
    }
    return all;
  }

  private static String describe(ApiKeys api, int version, boolean controller) {
    return api.name + "/" + version + (controller ? " at the controller" : "");
  }
}
