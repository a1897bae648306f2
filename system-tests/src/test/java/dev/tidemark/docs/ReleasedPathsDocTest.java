package dev.tidemark.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The pages and headings that the messages, sample configs and service units of releases up to
 * 0.3.0 name. Their alert rules name none.
 */
class ReleasedPathsDocTest {
  private static final Path DOCS = Path.of("../docs");
  private static final Pattern LINK = Pattern.compile("]\\(([^)#]+)#?([^)]*)\\)");

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          authentication.md, , Authentication
          backup.md, , Backups
          backup.md, Offline backups, Offline backups
          configuration.md, , Configuration
          grow.md, , Growing a cluster
          grow.md, Growing a standalone node, Growing a standalone node
          http.md, , HTTP API
          kubernetes.md, , Kubernetes
          links.md, , Links
          links.md, A lost site, A lost site
          links.md, Permissions, Permissions
          lost-quorum.md, , Recovering from a lost quorum
          migrate.md, Going back, Going back
          migrate.md, Hanging transactions, Hanging transactions
          monitoring.md, , Monitoring
          operations.md, Backups, Offline backups
          operations.md, Changing the voters, Changing the voters
          operations.md, Replacing a disk, Replacing a disk
          operations.md, When a leader cannot be repaired, When a leader cannot be repaired
          operations.md, When a replica is damaged, When a replica is damaged
          operations.md, When a voter has lost its disk, When a voter has lost its disk
          operations.md, When replicas differ, When replicas differ
          operations.md, When the metadata log is damaged, When the metadata log is damaged
          packages.md, , Packages
          proxy.md, , Behind a proxy
          quotas.md, , Quotas
          scenarios.md, , Scenarios
          security.md, , Security
          tls.md, , TLS
          """)
  void aReleasedPathLeadsToItsSubject(String page, String heading, String subject)
      throws IOException {
    String text = Files.readString(DOCS.resolve(page));
    int start = heading == null ? 0 : text.indexOf("\n## " + heading + "\n");
    assertThat(start).as("the heading '%s' in %s", heading, page).isNotNegative();
    Matcher link = LINK.matcher(text);
    assertThat(link.find(start)).isTrue();

    String target = Files.readString(DOCS.resolve(link.group(1)));
    if (heading == null) {
      assertThat(target).startsWith("# " + subject);
    } else {
      assertThat(link.group(2)).isEqualTo(LinksDocTest.anchor(subject));
      assertThat(target).contains("## " + subject + "\n");
    }
  }
}
