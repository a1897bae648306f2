package dev.tidemark.cli.records;

import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.WaitNotice;
import dev.tidemark.client.FenceTopic;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Token;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.utils.Utils;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark fence acquire}. */
@Command(
    name = "acquire",
    description = "Prints a token that outranks all earlier ones, by leader epoch and then offset.")
final class FenceAcquireCommand implements Callable<Integer> {

  record Claim(String name, String token, String topicId, int leaderEpoch, long offset) {}

  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin OutputOptions output = new OutputOptions();

  @Parameters(paramLabel = "NAME", description = "The name of the protected resource.")
  String name = "";

  @Option(
      names = "--holder",
      paramLabel = "TEXT",
      description = "Who claims it; stored with the claim.")
  String holder = "";

  @Override
  public Integer call() throws CommandException {
    WaitNotice notice = WaitNotice.start(bootstrap.calls());
    try (notice;
        TidemarkClient client =
            TidemarkClient.connect(Utils.propsToMap(bootstrap.clientProperties()))) {
      Token token = client.fences().acquire(name, holder);
      output.print(
          new Claim(
              name,
              token.toString(),
              token.topicId().toString(),
              token.leaderEpoch(),
              token.offset()),
          () -> System.out.println(token));
    } catch (TopicAuthorizationException e) {
      throw new TopicAuthorizationException(Set.of(FenceTopic.NAME));
    } catch (IllegalArgumentException e) {
      throw CommandException.usage(FailureText.of(e));
    }
    return ExitCodes.OK;
  }
}
