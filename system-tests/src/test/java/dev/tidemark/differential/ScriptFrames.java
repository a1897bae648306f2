package dev.tidemark.differential;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** The script's requests as frames, for tests that need real frames of every API and version. */
public final class ScriptFrames {
  /** Matches broker and logger configs, which would change the broker for all other requests. */
  private static final Pattern NODE_CONFIGS = Pattern.compile("resourceType: [48]\\b");

  private ScriptFrames() {}

  /**
   * Returns all frames except those that alter the node itself, without their length prefix.
   *
   * @param topicId replaces the topic ids that the script captures from responses
   */
  public static List<byte[]> all(String topicId) throws IOException {
    List<Step> steps = Script.load();
    Map<String, String> variables = variables(steps, topicId);
    List<byte[]> frames = new ArrayList<>();
    for (Step step : steps) {
      if (!step.api().contains("AlterConfigs") || !NODE_CONFIGS.matcher(step.body()).find()) {
        ByteBuffer frame =
            StepFrame.of(step, StepFrame.header(step, 1), filledIn(step.body(), variables));
        byte[] bytes = new byte[frame.remaining()];
        frame.get(bytes);
        frames.add(bytes);
      }
    }
    return frames;
  }

  private static Map<String, String> variables(List<Step> steps, String topicId) {
    Map<String, String> variables = new HashMap<>();
    for (Step step : steps) {
      for (Step.Capture capture : step.captures()) {
        boolean topic = capture.pointer().endsWith("/topicId");
        variables.put(capture.variable(), topic ? topicId : "1");
      }
    }
    return variables;
  }

  /** Substitutes the variables in a step's body. */
  static String filledIn(String body, Map<String, String> variables) {
    String text = body;
    for (Map.Entry<String, String> variable : variables.entrySet()) {
      text = text.replace("${" + variable.getKey() + "}", variable.getValue());
    }
    if (text.contains("${")) {
      throw new IllegalArgumentException("not all variables are known: " + text);
    }
    return text;
  }
}
