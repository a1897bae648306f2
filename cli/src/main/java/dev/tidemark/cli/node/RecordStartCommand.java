package dev.tidemark.cli.node;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * {@code tidemark record-start}, with which the Helm chart uses up its permission for a new
 * cluster. Only the calls with the first token print {@code first}, so one whose response was lost
 * can be repeated. See decision 0072.
 */
@Command(
    name = "record-start",
    hidden = true,
    description =
        "In a pod: creates the ConfigMap NAME, which is deleted with the ConfigMap OWNER. Prints 'first', or 'again' if it has another TOKEN.")
public final class RecordStartCommand implements Callable<Integer> {
  @Parameters(index = "0", paramLabel = "NAMESPACE")
  String namespace = "";

  @Parameters(index = "1", paramLabel = "NAME")
  String name = "";

  @Parameters(index = "2", paramLabel = "OWNER")
  String owner = "";

  @Parameters(index = "3", paramLabel = "TOKEN")
  String token = "";

  @Mixin KubernetesApi api = new KubernetesApi();

  @Override
  public Integer call() throws CommandException, InterruptedException {
    String configMaps = "/api/v1/namespaces/" + namespace + "/configmaps/";
    try {
      String ownerUid = api.get(configMaps + owner).path("metadata").path("uid").asText();
      System.out.println(
          api.apply(configMaps + name, "tidemark-" + token, configMap(ownerUid))
              ? "first"
              : "again");
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot create the ConfigMap %s: %s. The pod must reach the Kubernetes API, and have the chart's role"
              .formatted(name, FailureText.of(e)));
    }
    return ExitCodes.OK;
  }

  private JsonNode configMap(String ownerUid) {
    ObjectNode object =
        JsonNodeFactory.instance.objectNode().put("apiVersion", "v1").put("kind", "ConfigMap");
    object
        .putObject("metadata")
        .put("name", name)
        .putArray("ownerReferences")
        .addObject()
        .put("apiVersion", "v1")
        .put("kind", "ConfigMap")
        .put("name", owner)
        .put("uid", ownerUid);
    object
        .putObject("data")
        .put(name, "While this exists, the pod starts no new cluster. Token: " + token);
    return object;
  }
}
