package dev.tidemark.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersionCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.junit.jupiter.api.Test;

/**
 * Checks that the API table in docs/internals/differences.md matches the advertised APIs. Pass
 * {@code -Dsurefire.extra=-Dtidemark.rewrite.docs=true} to Maven to regenerate it.
 */
class CompatibilityDocTest {
  private static final Path DOC = Path.of("../docs/internals/differences.md");
  private static final String BEGIN = "<!-- from the code: begin -->\n";
  private static final String END = "<!-- from the code: end -->";

  @Test
  void theDocumentedApisAreThoseThatAreAdvertised() throws IOException {
    String doc = Files.readString(DOC);
    int begin = doc.indexOf(BEGIN) + BEGIN.length();
    int end = doc.indexOf(END);
    String table = table();
    if (Boolean.getBoolean("tidemark.rewrite.docs")) {
      Files.writeString(DOC, doc.substring(0, begin) + table + doc.substring(end));
    } else {
      assertThat(doc.substring(begin, end)).isEqualTo(table);
    }
  }

  private static String table() throws IOException {
    ApiVersionCollection advertised =
        SimBroker.formatted(new VirtualDisk(1), new VirtualClock(0))
            .call(new ApiVersionsRequest.Builder().build(), ApiVersionsResponse.class)
            .data()
            .apiKeys();
    StringBuilder text = new StringBuilder("| API | Key | Versions |\n|---|---|---|\n");
    List<ApiKeys> missing = new ArrayList<>();
    for (ApiKeys api : ApiKeys.clientApis()) {
      ApiVersion answered = advertised.find(api.id);
      if (answered == null) {
        missing.add(api);
      } else {
        text.append(
            "| %s | %d | %d to %d |\n"
                .formatted(api.name, api.id, answered.minVersion(), answered.maxVersion()));
      }
    }
    text.append("\n| Unsupported APIs | Reason |\n|---|---|\n");
    AbsentApis.byReason(missing)
        .forEach((reason, names) ->
            text.append("| %s | %s |\n".formatted(String.join(", ", names), reason)));
    return text.toString();
  }
}
