package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.server.call.Caller;
import dev.tidemark.server.config.ConfigFile;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Http;
import dev.tidemark.testing.Needed;
import dev.tidemark.testing.Ran;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the commands of docs/secure/security.md, and those that {@code dev --secure} prints. */
class SecurityWalkthroughIT {
  private static final int STEPS_TO_START = 4;
  private static final int STEPS = 6;

  @Test
  @Tag("nightly")
  @Tag("security")
  void thePageLeadsToThreeSecuredProcesses() throws Exception {
    Needed.program("openssl");
    Needed.program("curl");
    Path folder = Installation.get().newDirectory("walkthrough");
    String page = Files.readString(Path.of("../docs/secure/security.md"));
    List<Integer> ports = FreePorts.take(12);
    // Forwarding must work with a certificate that has only the listener's name.
    page =
        page.replace("IP:127.0.0.1,", "")
            .replace(
                "tidemark.http.ssl.enable=true",
                "tidemark.http.ssl.enable=true\ntidemark.http.public.url=https://log.example.com");
    // The page writes a port as its first three digits and the node's number.
    for (int kind = 0; kind < 4; kind++) {
      List<Integer> own = ports.subList(3 * kind, 3 * kind + 3);
      String prefix = ":9" + (kind + 1) + "0";
      page =
          page.replace(
              prefix + "$n", ":$(echo %d %d %d | cut -d' ' -f$n)".formatted(own.toArray()));
      for (int n = 1; n <= 3; n++) {
        page = page.replaceAll(prefix + n + "\\b", ":" + own.get(n - 1));
      }
    }
    List<String> steps =
        Pattern.compile("(?s)```sh\n(.*?)```")
            .matcher(page)
            .results()
            .map(one -> one.group(1))
            .toList();
    Ran last = null;
    try {
      for (int step = 1; step <= STEPS; step++) {
        last = shell(folder, steps.get(step - 1)).requireSuccess();
        if (step >= STEPS_TO_START) {
          Map<String, String> admin = ConfigFile.read(folder.resolve("admin.properties"), Map.of());
          try (Caller caller = Caller.of(admin)) {
            MetadataPropagation.await(caller, List.of(admin.get("bootstrap.servers").split(",")));
          }
        }
      }
      String state = "cat *.pem *.password *.pid";
      String before = shell(folder, state).out();
      shell(folder, String.join("", steps.subList(0, STEPS_TO_START))).requireSuccess();
      assertThat(shell(folder, state).out()).isEqualTo(before);

      for (int port : ports.subList(9, 12)) {
        shell(
                folder,
                "curl -sS --fail-with-body --cacert ca.pem -u alice:$(cat alice.password) -d tea https://localhost:%d/v1/topics/orders/records"
                    .formatted(port))
            .requireSuccess();
      }
      assertThat(
              shell(folder, "echo tea | tidemark produce missing --command-config alice.properties")
                  .err())
          .contains("and create if it does not exist yet");

      shell(folder, steps.get(STEPS) + steps.get(2)).requireSuccess();
      shell(folder, "tidemark topic create more --command-config admin.properties")
          .requireSuccess();
    } finally {
      shell(folder, "kill -9 $(cat node-*.pid)");
    }

    assertThat(last.out()).isEqualTo("one tea\ndenied\n");
    assertThat(last.err()).containsIgnoringCase("authorization failed");
    for (int n = 1; n <= 3; n++) {
      assertThat(Files.readString(folder.resolve("node-" + n + ".log")))
          .doesNotContain("is ignored", Files.readString(folder.resolve("admin.password")).strip());
    }
  }

  @Test
  @Tag("slow")
  @Tag("security")
  void devSecurePrintsCommandsThatWorkAndKeepsOthersOut() throws Exception {
    Needed.program("curl");
    Path folder = Installation.get().newDirectory("dev");
    Path data = folder.resolve("data");
    try (BrokerUnderTest dev = BrokerUnderTest.startCluster(data, 1, "--secure")) {
      List<String> printed = new ArrayList<>(dev.announcement().subList(1, 4));
      printed.add(printed.remove(1) + " --max-messages 2");
      String url = dev.announcement().get(4).replaceFirst("HTTP API: +", "");

      assertThat(shell(folder, String.join("\n", printed)).requireSuccess().out())
          .endsWith("Hello, tide\nHello, HTTP\n");
      assertThat(
              shell(
                      folder,
                      "tidemark topic create t --command-config data/security/alice.properties")
                  .err())
          .containsIgnoringCase("authorization failed");
      assertThat(Http.get(url + "/v1/topics/greetings/partitions/0/records").statusCode())
          .isEqualTo(401);
      String control =
          "curl -sf -X POST -u admin:$(cat data/security/admin.password) -H 'Tidemark-Dev-Token: %s' '%s/dashboard/api/dev/"
              .formatted(dev.announcement().get(5).replaceFirst(".*#token=", ""), url);
      shell(folder, control + "end-tour'").requireSuccess();
      assertThat(shell(folder, control + "read?broker=1&topic=greetings&partition=0'").out())
          .contains("Hello, tide");
    }
    assertThat(shell(folder, "tidemark dev --port 0 --brokers 1 --data-dir data").err())
        .contains("was created with --secure");
  }

  private static Ran shell(Path folder, String script) throws Exception {
    ProcessBuilder shell = new ProcessBuilder("sh", "-ec", script).directory(folder.toFile());
    Path bin = Installation.get().home().resolve("bin");
    shell.environment().merge("PATH", bin + ":", (path, first) -> first + path);
    return Ran.of(shell, "");
  }
}
