package dev.tidemark.cli.node;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidemark node-label}, for the Helm chart. */
@Command(
    name = "node-label",
    hidden = true,
    description = "In a pod: prints a label of a Kubernetes node.")
public final class NodeLabelCommand implements Callable<Integer> {
  @Parameters(index = "0", paramLabel = "NODE")
  String node = "";

  @Parameters(index = "1", paramLabel = "LABEL")
  String label = "";

  @Mixin KubernetesApi api = new KubernetesApi();

  @Override
  public Integer call() throws CommandException, InterruptedException {
    JsonNode value;
    try {
      value = api.get("/api/v1/nodes/" + node).path("metadata").path("labels").path(label);
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot read node %s from the Kubernetes API: %s".formatted(node, FailureText.of(e)));
    }
    if (value.asText().isEmpty()) {
      throw CommandException.failed(
          "node %s has no label %s; add it, or choose another in rack.nodeLabel"
              .formatted(node, label));
    }
    System.out.println(value.asText());
    return ExitCodes.OK;
  }
}
