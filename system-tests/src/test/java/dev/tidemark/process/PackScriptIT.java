package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Needed;
import dev.tidemark.testing.Ran;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The script that packs the release, with this system's tar and with that of macOS. */
@Tag("slow")
@Tag("commands")
class PackScriptIT {
  private static final String ARCHIVE = "tidemark-9.tar.gz";

  private Path target;
  private Path tools;

  @BeforeEach
  void makeARelease(@TempDir Path parent) throws Exception {
    target = Files.createDirectory(parent.resolve("a target"));
    tools = Files.createDirectory(target.resolve("tools"));
    Files.writeString(Files.createDirectories(target.resolve("dist/lib")).resolve("a b.jar"), "a");
    script(
        Files.createDirectories(target.resolve("dist/bin")).resolve("tidemark"),
        "touch \"$0.ran\"");
  }

  @Test
  void bsdtarPacksTheSameEntriesAsGnuTar() throws Exception {
    Needed.program("bsdtar");
    pack().requireSuccess();
    List<String> entries = entries();
    assertThat(entries)
        .hasSize(5)
        .anyMatch(entry -> entry.matches("-rwx.* tidemark-9/bin/tidemark"))
        .anyMatch(entry -> entry.endsWith(" tidemark-9/lib/a b.jar"));

    script(tools.resolve("tar"), "exec bsdtar \"$@\"");
    pack().requireSuccess();

    assertThat(entries()).isEqualTo(entries);
  }

  @Test
  void theFilesModesAndTimesDoNotChangeTheTarball() throws Exception {
    pack().requireSuccess();
    byte[] first = Files.readAllBytes(target.resolve(ARCHIVE));

    Path jar = Files.writeString(target.resolve("dist/lib/a b.jar"), "a");
    Files.setPosixFilePermissions(jar, PosixFilePermissions.fromString("rw-rw----"));
    pack().requireSuccess();

    assertThat(target.resolve(ARCHIVE)).hasBinaryContent(first);
  }

  @Test
  void packingTrainsNoClassArchive() throws Exception {
    pack().requireSuccess();

    assertThat(target.resolve("dist/bin/tidemark.ran")).doesNotExist();
  }

  @Test
  void aTarThatFailsFailsTheBuild() throws Exception {
    script(tools.resolve("tar"), "exit 1");

    assertThat(pack().exitCode()).isNotZero();
    assertThat(target.resolve(ARCHIVE)).doesNotExist();
    assertThat(target.resolve("built")).doesNotExist();
  }

  private Ran pack() throws Exception {
    var sh =
        new ProcessBuilder(
            "sh", "../distribution/src/main/assembly/pack.sh", target.toString(), "9");
    sh.environment().merge("PATH", tools.toString(), (path, first) -> first + ":" + path);
    return Ran.of(sh, "");
  }

  private List<String> entries() throws Exception {
    var list = new ProcessBuilder("bsdtar", "-tvf", target.resolve(ARCHIVE).toString());
    return Ran.of(list, "").requireSuccess().out().lines().toList();
  }

  private static void script(Path file, String line) throws Exception {
    Files.writeString(file, "#!/bin/sh\n" + line + "\n");
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }
}
