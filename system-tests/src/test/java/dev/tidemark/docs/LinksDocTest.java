package dev.tidemark.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** References to the manual resolve, in a checkout and in the tarball. */
class LinksDocTest {
  private static final Path ROOT = Path.of("..");
  private static final Path ASSEMBLY = ROOT.resolve("distribution/src/main/assembly/dist.xml");
  private static final Pattern PACKED = Pattern.compile("\\$\\{project.basedir}/\\.\\./([^<]+)<");
  private static final Pattern LINK = Pattern.compile("]\\((?!https?:)([^)#]*)#?([^)]*)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");
  private static final Pattern CITATION =
      Pattern.compile("(?:'([^'\\n]+)' in )?(docs/[\\w/-]+\\.md)(?:#([\\w-]+))?");

  @Test
  void everyLinkLeadsToAFileAndHeadingInTheTarball() throws IOException {
    // The assembly keeps these files at the paths that they have in a checkout.
    List<Path> packed = new ArrayList<>();
    for (MatchResult source : matches(PACKED, ASSEMBLY)) {
      packed.addAll(walk(ROOT.resolve(source.group(1))));
    }
    assertThat(packed).contains(ROOT.resolve("README.md"), ROOT.resolve("docs/develop/testing.md"));

    List<String> dead = new ArrayList<>();
    for (Path page : withSuffix(packed, ".md")) {
      for (MatchResult link : matches(LINK, page)) {
        Path target =
            link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1)).normalize();
        String anchor = link.group(2);
        if (!packed.contains(target) || (!anchor.isEmpty() && !anchors(target).contains(anchor))) {
          dead.add(page + ": " + link.group());
        }
      }
    }
    assertThat(dead).isEmpty();
  }

  @Test
  void thePagesAndHeadingsThatTheCodeCitesExist() throws IOException {
    List<MatchResult> citations = new ArrayList<>();
    for (String module : List.of("core", "schemas", "server", "cli", "sim", "testkit")) {
      for (Path source : withSuffix(walk(ROOT.resolve(module + "/src/main")), ".java")) {
        citations.addAll(matches(CITATION, source));
      }
    }
    assertThat(citations).anyMatch(citation -> citation.group(1) != null);

    for (MatchResult citation : citations) {
      Path page = ROOT.resolve(citation.group(2));
      assertThat(page).exists();
      if (citation.group(3) != null) {
        assertThat(anchors(page)).as(citation.group()).contains(citation.group(3));
      }
      if (citation.group(1) != null) {
        assertThat(anchors(page)).as(citation.group()).contains(anchor(citation.group(1)));
      }
    }
  }

  @Test
  void theIndexListsEveryPageForUsers() throws IOException {
    Path docs = ROOT.resolve("docs");
    List<Path> listed =
        matches(LINK, docs.resolve("README.md")).stream()
            .map(link -> docs.resolve(link.group(1)))
            .toList();
    assertThat(withSuffix(walk(docs), ".md"))
        .filteredOn(page -> !docs.equals(page.getParent()))
        .filteredOn(page -> !page.startsWith(docs.resolve("internals")))
        .isSubsetOf(listed);
  }

  static List<String> anchors(Path page) throws IOException {
    return matches(HEADING, page).stream().map(heading -> anchor(heading.group(1))).toList();
  }

  static String anchor(String heading) {
    return heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
  }

  private static List<MatchResult> matches(Pattern pattern, Path file) throws IOException {
    return pattern.matcher(Files.readString(file)).results().toList();
  }

  private static List<Path> withSuffix(List<Path> files, String suffix) {
    return files.stream().filter(file -> file.toString().endsWith(suffix)).toList();
  }

  private static List<Path> walk(Path start) throws IOException {
    try (Stream<Path> files = Files.walk(start)) {
      return files.toList();
    }
  }
}
