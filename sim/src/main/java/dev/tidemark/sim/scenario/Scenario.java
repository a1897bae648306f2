package dev.tidemark.sim.scenario;

import java.util.ArrayList;
import java.util.List;

/**
 * A parsed scenario file. Prose starts at the margin, steps are indented by four spaces, and the
 * picture of their result follows, indented by eight.
 */
public final class Scenario {
  private static final String STEP = " ".repeat(4);
  private static final String PICTURE = " ".repeat(8);
  private static final String TITLE = "# ";

  private final String file;
  private final String title;
  private final List<Passage> passages;

  /** A line of prose, or consecutive steps with the picture of their result. */
  sealed interface Passage {}

  record Prose(String line) implements Passage {}

  /** {@code picture} has no indentation, and is empty if the file has none yet. */
  record Scene(List<Sentence> sentences, List<String> picture) implements Passage {
    int pictureLine() {
      return sentences.get(sentences.size() - 1).line() + 1;
    }
  }

  private Scenario(String file, String title, List<Passage> passages) {
    this.file = file;
    this.title = title;
    this.passages = passages;
  }

  /**
   * Parses a scenario.
   *
   * @param file the file name for error messages
   * @throws InvalidScenarioException if the text has a syntax error
   */
  public static Scenario parse(String file, String text) {
    List<Passage> passages = new ArrayList<>();
    String title = "";
    Scene scene = null;
    int number = 0;
    ProseCheck prose = new ProseCheck();
    for (String saved : text.split("\n", -1)) {
      // Text pasted from a web page may have no-break spaces.
      String line = saved.replace('\u00a0', ' ').stripTrailing();

      number++;
      try {
        if (line.startsWith(PICTURE)) {
          scene = sceneAbove(passages);
          scene.picture.add(line.substring(PICTURE.length()));
        } else if (line.startsWith(STEP)) {
          if (scene == null || !scene.picture.isEmpty()) {
            scene = new Scene(new ArrayList<>(), new ArrayList<>());
            passages.add(scene);
          }
          scene.sentences.add(step(number, line));
        } else {
          prose.check(number, line);
          scene = null;
          passages.add(new Prose(line));
          title = title.isEmpty() && line.startsWith(TITLE) ? line.substring(2) : title;
        }
      } catch (InvalidScenarioException e) {
        throw e.at(file, number);
      }
    }
    if (title.isEmpty()) {
      throw new InvalidScenarioException(
              "a scenario begins with its title, as in '# The safe prefix'")
          .at(file, 1);
    }
    return new Scenario(file, title, passages);
  }

  /**
   * Returns the scene that a picture line belongs to, and drops any blank lines between the scene
   * and that line.
   */
  private static Scene sceneAbove(List<Passage> passages) {
    for (int last = passages.size() - 1; last >= 0; last--) {
      if (passages.get(last) instanceof Scene scene) {
        return scene;
      }
      if (!passages.remove(last).equals(new Prose(""))) {
        break;
      }
    }
    throw new InvalidScenarioException(
        "a picture (eight spaces) belongs below a step (four spaces)");
  }

  private static Sentence step(int number, String line) {
    String text = line.substring(STEP.length());
    if (text.startsWith(" ")) {
      throw new InvalidScenarioException("a step is indented by four spaces, a picture by eight");
    }
    return Vocabulary.read(number, text);
  }

  public String file() {
    return file;
  }

  public String title() {
    return title;
  }

  List<Passage> passages() {
    return passages;
  }

  static String step(Sentence sentence) {
    return STEP + sentence.text();
  }

  static String picture(String line) {
    return line.isEmpty() ? line : PICTURE + line;
  }
}
