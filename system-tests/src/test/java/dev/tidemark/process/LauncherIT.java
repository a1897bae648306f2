package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Ran;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@code bin/tidemark} in a checkout and in a release, with a fake JDK and Maven. */
@Tag("slow")
@Tag("commands")
class LauncherIT {
  private static final String BUILDING = "building; the first time takes a minute or more";

  @TempDir Path work;
  private Path home;
  private Path tools;
  private Path jdk;

  @BeforeEach
  void makeACheckout() throws IOException {
    home = Files.createDirectories(work.resolve("a checkout"));
    Path script = Files.createDirectories(home.resolve("bin")).resolve("tidemark");
    Files.copy(Installation.get().home().resolve("bin/tidemark"), script);
    for (String module : List.of("core", "a-new-module", "distribution")) {
      Files.createDirectories(home.resolve(module).resolve("src/main"));
      Files.writeString(home.resolve(module).resolve("pom.xml"), "");
    }
    Files.writeString(home.resolve("pom.xml"), "");
    tools = Files.createDirectories(work.resolve("tools"));
    for (String tool :
        List.of("sh", "cat", "cksum", "date", "find", "readlink", "sed", "touch", "mkdir", "tr")) {
      Files.createSymbolicLink(tools.resolve(tool), programOf(tool));
    }
    executable(
        tools.resolve("mvn"),
        "mkdir -p distribution/target/dist/lib && touch distribution/target/built && echo mvn \"$@\" >&2");
    jdk = jdk("jdk", 26);
    executable(jdk.resolve("bin/javac"), "");
  }

  private static Path programOf(String tool) {
    Path bin = Path.of("/bin", tool);
    return Files.exists(bin) ? bin : Path.of("/usr/bin", tool);
  }

  /** A fake JDK whose java only prints its location. */
  private Path jdk(String name, int version) throws IOException {
    Path folder = work.resolve(name);
    Files.createDirectories(folder.resolve("bin"));
    Files.writeString(folder.resolve("release"), "JAVA_VERSION=\"" + version + ".0.1\"\n");
    executable(folder.resolve("bin/java"), "echo run by $0");
    return folder;
  }

  private static void executable(Path file, String text) throws IOException {
    Files.writeString(file, "#!/bin/sh\n" + text + "\n");
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  @Test
  void aMissingBuildIsMadeOnceAndAgainWhenASourceOfAnyModuleIsNewer() throws Exception {
    Ran first = run(Map.of("JAVA_HOME", jdk.toString())).requireSuccess();
    assertThat(first.err())
        .contains(BUILDING, "-pl distribution -am package", "-Dmaven.test.skip=true");
    assertThat(first.out()).isEqualTo("run by " + jdk + "/bin/java\n");

    Ran second = run(Map.of("JAVA_HOME", jdk.toString())).requireSuccess();
    assertThat(second.err()).isEmpty();

    Path source = Files.writeString(home.resolve("a-new-module/src/main/Changed.java"), "");
    Files.setLastModifiedTime(source, FileTime.from(Instant.now().plusSeconds(60)));
    Ran third = run(Map.of("JAVA_HOME", jdk.toString())).requireSuccess();
    assertThat(third.err()).contains(BUILDING);
  }

  @Test
  void aStartUsesAClassArchiveButOnlyTheCommandForItMakesOne() throws Exception {
    for (String tool : List.of("mv", "rm")) {
      Files.createSymbolicLink(tools.resolve(tool), programOf(tool));
    }
    executable(
        jdk.resolve("bin/java"),
        """
        for flag; do case $flag in -XX:AOTCacheOutput=*) echo classes > "${flag#*=}" ;; esac; done
        echo "$*"
        """);
    Map<String, String> environment = Map.of("JAVA_HOME", jdk.toString());

    for (String command : List.of("dev", "format", "server")) {
      assertThat(run(environment, command).requireSuccess().out()).doesNotContain("-XX:AOTCache");
    }

    run(environment, "--make-archive").requireSuccess();
    assertThat(run(environment, "server").requireSuccess().out()).contains("-XX:AOTCache=");
  }

  @Test
  void aMissingPrerequisiteIsReportedWithTheRemedy() throws Exception {
    Map<String, String> environment = Map.of("JAVA_HOME", jdk.toString());
    Files.delete(jdk.resolve("bin/javac"));
    failsWith(run(environment), "has no compiler", "install a full JDK or set JAVA_HOME");
    Files.delete(tools.resolve("mvn"));
    failsWith(run(environment), "mvn was not found", "install Maven", "or use a release");
    Files.delete(home.resolve("distribution/pom.xml"));
    failsWith(run(environment), home.resolve("lib") + " is missing", "unpack the release again");
  }

  @Test
  void aFailedBuildIsReported() throws Exception {
    executable(tools.resolve("mvn"), "exit 1");
    failsWith(
        run(Map.of("JAVA_HOME", jdk.toString())), BUILDING, "the build failed", "mvn -B verify");
  }

  @Test
  void javaHomePrecedesThePathAndThePathPrecedesTheNewestInstalledJdk() throws Exception {
    Path onPath = jdk("on path", 25);
    Path newest = jdk(".sdkman/candidates/java/newest", 99);
    Files.createDirectories(home.resolve("lib"));
    String path = tools + ":" + onPath.resolve("bin");
    assertThat(run(Map.of("JAVA_HOME", jdk.toString(), "PATH", path)).out())
        .contains(jdk.toString());
    assertThat(run(Map.of("PATH", path)).out()).contains(onPath.toString());
    assertThat(run(Map.of()).out()).contains(newest.toString());

    Path old = jdk("old", 24);
    Ran withAnOldOne = run(Map.of("JAVA_HOME", old.toString(), "PATH", path));
    assertThat(withAnOldOne.err()).contains("JAVA_HOME=" + old + " is no JDK of at least 25");
    assertThat(withAnOldOne.out()).contains(onPath.toString());
  }

  @Test
  void aShimOnThePathLeadsToTheJdkThatItChooses() throws Exception {
    Path shims = Files.createDirectories(work.resolve("shims"));
    executable(shims.resolve("java"), printsItsHome());

    Ran ran = run(Map.of("PATH", tools + ":" + shims)).requireSuccess();

    assertThat(ran.out()).isEqualTo("run by " + jdk + "/bin/java\n");
  }

  /** Apple's /usr/bin/java runs $JAVA_HOME/bin/java, so it loops forever if JAVA_HOME is /usr. */
  @Test
  void theDirectoryAboveAStubIsNotTakenForAJdk() throws Exception {
    Path usr = work.resolve("usr");
    Path bin = Files.createDirectories(usr.resolve("bin"));
    executable(bin.resolve("java"), "[ -z \"$JAVA_HOME\" ] || exit 1\n" + printsItsHome());
    executable(bin.resolve("javac"), "");
    executable(
        tools.resolve("mvn"), "mkdir -p distribution/target/dist/lib; echo \"in $JAVA_HOME.\"");

    for (String javaHome : List.of("", usr.toString())) {
      Ran ran = run(Map.of("PATH", tools + ":" + bin, "JAVA_HOME", javaHome)).requireSuccess();
      assertThat(ran.err()).contains("in " + jdk + ".").doesNotContain("is no JDK");
      assertThat(ran.out()).isEqualTo("run by " + jdk + "/bin/java\n");
    }
  }

  private String printsItsHome() {
    return "echo '    java.home = %s\nopenjdk version \"26.0.1\"' >&2".formatted(jdk);
  }

  /** As on macOS: sh is bash, readlink has no -f, and there is no /proc and no nproc. */
  @Test
  void aServerIsSizedAndStartedWithoutLinuxTools() throws Exception {
    Path installed = jdk("Library/Java/JavaVirtualMachines/new.jdk/Contents/Home", 99);
    executable(installed.resolve("bin/java"), "echo \"$0 $*\"");
    Files.delete(tools.resolve("readlink"));
    executable(tools.resolve("readlink"), "[ $# = 1 ] && " + programOf("readlink") + " \"$1\"");
    executable(
        tools.resolve("sysctl"),
        "case $2 in hw.ncpu) echo 8 ;; hw.memsize) echo 17179869184 ;; *) exit 1 ;; esac");
    Files.createDirectories(home.resolve("lib"));
    ProcessBuilder bash =
        command(
            Map.of(
                "BASH_COMPAT", "32",
                "TIDEMARK_ARCHIVE", "off",
                "TIDEMARK_SYSTEM_ROOT", work.toString()),
            "server");
    bash.command().addAll(0, List.of(programOf("bash").toString(), "--posix"));
    assertThat(Ran.of(bash, "").requireSuccess().out())
        .startsWith(installed + "/bin/java ")
        .contains("-XX:+UseG1GC", "-Xmx2048m");

    Files.createSymbolicLink(tools.resolve("java"), tools.relativize(jdk.resolve("bin/java")));
    assertThat(Ran.of(bash, "").requireSuccess().out()).isEqualTo("run by " + jdk + "/bin/java\n");
  }

  @ParameterizedTest
  @CsvSource({
    "0::/, memory.max, max, 512, 512",
    "0::/, memory.max, 268435456, 84, 42",
    "0::/, memory.max, 536870912, 256, 128",
    "0::/pod/container, pod/memory.max, 1073741824, 512, 256",
    "0::/, memory.max, 34359738368, 4096, 4096",
    "4:memory:/container, memory/memory.limit_in_bytes, 8589934592, 2048, 2048",
    "4:memory:/, memory/memory.limit_in_bytes, 9223372036854771712, 512, 512"
  })
  void heapAndDirectMemoryFollowTheMemoryLimit(
      String cgroup, String file, String limit, int heapMib, int directMib) throws Exception {
    Files.writeString(
        Files.createDirectories(work.resolve("proc/self")).resolve("cgroup"), cgroup + "\n");
    Files.writeString(work.resolve("proc/meminfo"), "MemTotal:  67108864 kB\n");
    Path limitFile = work.resolve("sys/fs/cgroup").resolve(file);
    Files.createDirectories(limitFile.getParent());
    Files.writeString(limitFile, limit + "\n");
    executable(jdk.resolve("bin/java"), "echo \"LANGUAGE=$LANGUAGE $*\"");

    Ran ran =
        run(
            Map.of(
                "JAVA_HOME",
                jdk.toString(),
                "TIDEMARK_ARCHIVE",
                "off",
                "TIDEMARK_SYSTEM_ROOT",
                work.toString(),
                "LANGUAGE",
                "de"),
            "server");

    assertThat(ran.requireSuccess().out())
        .contains("-Xmx%dm -XX:MaxDirectMemorySize=%dm".formatted(heapMib, directMib))
        .startsWith("LANGUAGE=C ");
  }

  @ParameterizedTest
  @CsvSource({
    "server, 16, 0::/, cpu.max, max 100000, , G1, -Xmx2048m -XX:MaxDirectMemorySize=2048m",
    "server, 16, 0::/, memory.max, 4294967296, , G1, -Xmx1024m",
    "server, 16, 0::/, memory.max, 2147483648, , Serial, -Xmn24m -Xmx512m",
    "server, 16, 0::/pod/container, pod/cpu.max, 300000 100000, , Serial, -Xmn24m -Xmx512m",
    "server, 16, 0::/, cpu.max, 350000 100000, , G1, -Xmx2048m",
    "server, 16, '2:cpu,cpuacct:/', cpu/cpu.cfs_quota_us, 200000, , Serial, -Xmx512m",
    "server, 16, '2:cpu,cpuacct:/', cpu/cpu.cfs_quota_us, -1, , G1, -Xmx2048m",
    "server, 2, 0::/, cpu.max, max 100000, , Serial, -Xmn24m -Xmx512m",
    "dev, 16, 0::/, cpu.max, max 100000, , Serial, -Xmn24m -Xmx512m",
    "server, 16, 0::/, cpu.max, max 100000, -XX:+UseZGC, Z, -Xmx2048m",
    "server, 2, 0::/, cpu.max, max 100000, -XX:+UseG1GC, G1, -Xmx512m"
  })
  void aServerWithFourCoresAndFourGibGetsG1UnlessTheUserChooses(
      String command,
      int cores,
      String cgroup,
      String file,
      String limit,
      String userFlag,
      String collector,
      String heap)
      throws Exception {
    Files.writeString(
        Files.createDirectories(work.resolve("proc/self")).resolve("cgroup"), cgroup + "\n");
    Files.writeString(work.resolve("proc/meminfo"), "MemTotal:  16777216 kB\n");
    Path limitFile = work.resolve("sys/fs/cgroup").resolve(file);
    Files.writeString(
        Files.createDirectories(limitFile.getParent()).resolve("cpu.cfs_period_us"), "100000\n");
    Files.writeString(limitFile, limit + "\n");
    executable(tools.resolve("nproc"), "echo " + cores);
    executable(jdk.resolve("bin/java"), "echo \"$*\"");

    String flags =
        run(
                Map.of(
                    "JAVA_HOME",
                    jdk.toString(),
                    "TIDEMARK_ARCHIVE",
                    "off",
                    "TIDEMARK_SYSTEM_ROOT",
                    work.toString(),
                    "TIDEMARK_JVM_OPTS",
                    userFlag == null ? "" : userFlag),
                command)
            .requireSuccess()
            .out();

    assertThat(flags).contains(heap, "-XX:SweeperThreshold=90", "-XX:MetaspaceSize=128m");
    assertThat(flags.split(" "))
        .filteredOn(flag -> flag.matches("-XX:\\+Use\\w+GC"))
        .containsExactly("-XX:+Use" + collector + "GC");
    assertThat(flags.contains("-Xmn")).isEqualTo(collector.equals("Serial"));
    assertThat(flags.contains("-XX:MaxInlineLevel")).isEqualTo(heap.contains("-Xmx512m"));
  }

  @ParameterizedTest
  @CsvSource({"server, 25, true", "server, 26, false", "dev, 25, false"})
  void aServerOnJava25IgnoresTheArchivesProfiles(String command, int version, boolean ignores)
      throws Exception {
    Path chosen = jdk("chosen", version);
    executable(chosen.resolve("bin/java"), "echo \"$*\"");
    executable(chosen.resolve("bin/javac"), "");

    Ran ran = run(Map.of("JAVA_HOME", chosen.toString(), "TIDEMARK_ARCHIVE", "off"), command);

    assertThat(ran.requireSuccess().out().contains("-XX:-AOTReplayTraining")).isEqualTo(ignores);
  }

  private Ran run(Map<String, String> environment) throws Exception {
    return run(environment, "topic");
  }

  private Ran run(Map<String, String> environment, String command) throws Exception {
    return Ran.of(command(environment, command), "");
  }

  private ProcessBuilder command(Map<String, String> environment, String command) {
    ProcessBuilder builder = new ProcessBuilder(home.resolve("bin/tidemark").toString(), command);
    builder.environment().clear();
    builder.environment().put("PATH", tools.toString());
    builder.environment().put("HOME", work.toString());
    builder.environment().putAll(environment);
    builder.directory(home.toFile());
    return builder;
  }

  private static void failsWith(Ran ran, String... parts) {
    assertThat(ran.exitCode()).isEqualTo(1);
    assertThat(ran.err()).startsWith("tidemark: ").contains(parts);
  }
}
