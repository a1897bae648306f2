package dev.tidemark.cli.topic;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark topic list}. */
@Command(name = "list", description = "Prints the names of all topics.")
final class TopicListCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Option(names = "--internal", description = "Include internal topics.")
  boolean internal;

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    ListTopicsOptions options = new ListTopicsOptions().listInternal(internal);
    TreeSet<String> names = new TreeSet<>(await(admin.listTopics(options).names()));
    output.print(names, () -> names.forEach(System.out::println));
  }
}
