package dev.tidemark.protocol.field;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/**
 * Checks that docs/internals/protocol.md matches the tables in the code. Pass {@code
 * -Dsurefire.extra=-Dtidemark.rewrite.docs=true} to Maven to regenerate it.
 */
class ProtocolDocTest {
  private static final Path DOC = Path.of("../docs/internals/protocol.md");
  private static final String BEGIN = "<!-- from the code: begin -->\n";

  @Test
  void thePageListsEveryPrivateFieldAndName() throws IOException {
    String doc = Files.readString(DOC);
    String expected =
        doc.substring(0, doc.indexOf(BEGIN)) + BEGIN + tables() + "<!-- from the code: end -->\n";
    if (Boolean.getBoolean("tidemark.rewrite.docs")) {
      Files.writeString(DOC, expected);
    } else {
      assertThat(doc).isEqualTo(expected);
    }
  }

  private static String tables() {
    StringBuilder text =
        new StringBuilder(
            """
            ## Tagged fields

            A location is a message, followed by the path to a nested struct. Numbers are big-endian.

            | Field | Location | Tag | Encoding | First release | Meaning |
            |---|---|---|---|---|---|
            """);
    for (PrivateField field : PrivateField.values()) {
      text.append(
          "| `%s` | %s | %s | %s | %s | %s |\n"
              .formatted(
                  field,
                  field.locations.replace(" ", ", "),
                  field.tag,
                  field.encoding,
                  field.since.label,
                  field.meaning));
    }
    text.append("\n## Names\n\n| Name | Used as | First release | Meaning |\n|---|---|---|---|\n");
    for (PrivateName name : PrivateName.values()) {
      text.append(
          "| `%s` | %s | %s | %s |\n"
              .formatted(name.text(), name.location, name.since.label, name.meaning));
    }
    return text.toString();
  }
}
