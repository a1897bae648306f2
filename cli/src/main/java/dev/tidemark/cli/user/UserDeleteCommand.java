package dev.tidemark.cli.user;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark user delete}. */
@Command(
    name = "delete",
    description =
        "Deletes a user's SCRAM credentials. Its ACLs and quotas stay, and so do its open connections until they re-authenticate.")
final class UserDeleteCommand extends AdminCommand {
  @Mixin UserOptions user = new UserOptions();

  private List<ScramMechanism> mechanisms = List.of();

  @Override
  protected void validateArguments() throws CommandException {
    mechanisms = user.mechanisms();
  }

  @Override
  protected boolean needsController() {
    return true;
  }

  /**
   * Sends a deletion for each mechanism without first checking which ones the user has, because a
   * broker's list of credentials may be stale.
   */
  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    boolean deleted = false;
    for (ScramMechanism mechanism : mechanisms) {
      try {
        await(
            admin
                .alterUserScramCredentials(
                    List.of(new UserScramCredentialDeletion(user.name, mechanism)))
                .all());
        deleted = true;
        System.out.println(
            "Deleted the " + mechanism.mechanismName() + " credential of " + user.name + ".");
      } catch (CommandException e) {
        if (!(e.getCause() instanceof ResourceNotFoundException)) {
          throw e;
        }
      }
    }
    if (!deleted) {
      throw CommandException.failed(
          user.name + " has no such credential; 'tidemark user list' shows the users");
    }
  }
}
