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
 * 0.4.0 name.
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

  /** Those of 0.4.0, which are still at their places. */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          develop/http.md,
          develop/scenarios.md,
          develop/schemas.md,
          develop/testing.md,
          develop/transactions.md,
          reference/configuration.md,
          run/apply.md,
          run/backup.md,
          run/grow.md, growing-a-standalone-node
          run/kubernetes.md,
          run/links.md, a-lost-site
          run/migrate.md, going-back
          run/migrate.md, hanging-transactions
          run/monitoring.md,
          run/quorum-commit.md,
          run/replace.md, replacing-a-disk
          run/replace.md, when-a-voter-has-lost-its-disk
          run/tiered-storage.md,
          run/voters.md, changing-the-voters
          secure/authentication.md,
          secure/authorization.md, permissions
          secure/proxy.md,
          secure/quotas.md,
          secure/security.md,
          secure/tls.md,
          start/install.md,
          start/packages.md,
          troubleshoot/lost-quorum.md,
          troubleshoot/metadata.md, when-the-metadata-log-is-damaged
          troubleshoot/partitions.md, when-a-leader-cannot-be-repaired
          troubleshoot/partitions.md, when-a-replica-is-damaged
          troubleshoot/partitions.md, when-replicas-differ
          """)
  void aReleasedPathExists(String page, String anchor) throws IOException {
    assertThat(DOCS.resolve(page)).exists();
    if (anchor != null) {
      assertThat(LinksDocTest.anchors(DOCS.resolve(page))).contains(anchor);
    }
  }
}
