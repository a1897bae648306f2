package dev.tidemark.sim.scenario;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs a scenario and prints it line by line, with freshly drawn pictures. */
public final class ScenarioRun {
  private final Scenario scenario;
  private final Consumer<String> lines;
  private final ScenarioContext context = new ScenarioContext();
  private final List<String> differences = new ArrayList<>();
  private List<String> lastPicture = List.of();

  /**
   * The result of a run.
   *
   * @param failure the first failed step, with file and line; null if none failed
   * @param differences the pictures that differ from those in the file
   */
  public record Outcome(@Nullable String failure, List<String> differences) {
    public boolean passed() {
      return failure == null && differences.isEmpty();
    }
  }

  /** {@code lines} receives the output, without line terminators. */
  public ScenarioRun(Scenario scenario, Consumer<String> lines) {
    this.scenario = scenario;
    this.lines = lines;
  }

  /**
   * Runs the scenario to its end, or until a step fails.
   *
   * @throws InvalidScenarioException if a step cannot be executed
   */
  public Outcome run() throws IOException {
    for (Scenario.Passage passage : scenario.passages()) {
      if (passage instanceof Scenario.Prose prose) {
        lines.accept(prose.line());
      } else {
        String failure = runScene((Scenario.Scene) passage);
        if (failure != null) {
          return new Outcome(failure, differences);
        }
      }
    }
    return new Outcome(null, differences);
  }

  private @Nullable String runScene(Scenario.Scene scene) throws IOException {
    for (Sentence sentence : scene.sentences()) {
      lines.accept(Scenario.step(sentence));
      try {
        sentence.run(context);
      } catch (InvalidScenarioException e) {
        throw e.at(scenario.file(), sentence.line());
      } catch (AssertionError e) {
        draw().forEach(line -> lines.accept(Scenario.picture(line)));
        return "%s:%d: %s\n  %s"
            .formatted(scenario.file(), sentence.line(), sentence.text(), e.getMessage());
      }
    }
    List<String> drawn = draw();
    for (int i = 0; i < scene.picture().size(); i++) {
      String line = scene.picture().get(i);
      if (!drawn.contains(line) && Vocabulary.isStep(line)) {
        throw ProseCheck.misindented(line).at(scenario.file(), scene.pictureLine() + i);
      }
    }
    drawn.forEach(line -> lines.accept(Scenario.picture(line)));
    if (!scene.picture().isEmpty() && !scene.picture().equals(drawn)) {
      differences.add(
          "%s:%d: the picture differs from the file"
              .formatted(scenario.file(), scene.pictureLine()));
    }
    return null;
  }

  /** Returns the new events, and the picture if it has changed. */
  private List<String> draw() throws IOException {
    if (!context.hasStage()) {
      return List.of();
    }
    List<String> drawn = new ArrayList<>(context.takeEvents());
    List<String> picture = ReplicaPicture.of(context.stages());
    if (!picture.equals(lastPicture)) {
      drawn.addAll(picture);
      lastPicture = picture;
    }
    return Collections.unmodifiableList(drawn);
  }
}
