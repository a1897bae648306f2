package dev.tidemark.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The text of a page between the comments {@code NAME: begin} and {@code NAME: end}. */
public final class GeneratedSection {
  private GeneratedSection() {}

  /** Checks the text, or writes it if {@code tidemark.rewrite.docs} is true. */
  public static void require(Path page, String name, String text) throws IOException {
    String doc = Files.readString(page);
    String opening = "<!-- %s: begin -->\n".formatted(name);
    int begin = doc.indexOf(opening) + opening.length();
    int end = doc.indexOf("<!-- %s: end -->".formatted(name));
    if (Boolean.getBoolean("tidemark.rewrite.docs")) {
      Files.writeString(page, doc.substring(0, begin) + text + doc.substring(end));
    } else {
      assertThat(doc.substring(begin, end)).as("the section of " + page).isEqualTo(text);
    }
  }
}
