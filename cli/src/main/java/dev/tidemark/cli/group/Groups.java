package dev.tidemark.cli.group;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.common.errors.GroupIdNotFoundException;

/** Group lookups that several commands use. */
final class Groups {
  private Groups() {}

  static ConsumerGroupDescription describe(Admin admin, String name)
      throws CommandException, InterruptedException {
    try {
      ConsumerGroupDescription group =
          AdminCommand.await(admin.describeConsumerGroups(List.of(name)).all()).get(name);
      if (group == null) {
        throw CommandException.failed("the broker returned no result for group " + name);
      }
      return group;
    } catch (CommandException e) {
      throw withRemedy(e, name);
    }
  }

  /** Adds a remedy if the failure is that the group does not exist. */
  static CommandException withRemedy(CommandException e, String name) {
    return e.getCause() instanceof GroupIdNotFoundException
        ? CommandException.failed("there is no group " + name + "; see 'tidemark group list'")
        : e;
  }
}
