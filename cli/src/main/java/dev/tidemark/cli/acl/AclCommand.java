package dev.tidemark.cli.acl;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import java.util.Collection;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclBinding;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code tidemark acl}. */
@Command(
    name = "acl",
    description = "Lists, adds and removes ACLs.",
    subcommands = {AclListCommand.class, AclCommand.Add.class, AclCommand.Remove.class})
public final class AclCommand implements Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    throw new CommandLine.ParameterException(
        spec.commandLine(), "a subcommand is missing: list, add or remove");
  }

  /** The options that {@code add} and {@code remove} share. */
  abstract static class Change extends AdminCommand {
    @Mixin AclOptions options = new AclOptions();
    @Mixin OutputOptions output = new OutputOptions();
    List<AclBinding> acls = List.of();

    @Override
    protected void validateArguments() throws CommandException {
      acls = options.acls();
    }

    @Override
    protected boolean needsController() {
      return true;
    }
  }

  @Command(
      name = "add",
      description = "Adds ACLs and prints them. Existing ACLs are left unchanged.")
  static final class Add extends Change {
    @Override
    protected void run(Admin admin) throws CommandException, InterruptedException {
      await(admin.createAcls(acls).all());
      AclListCommand.print(acls, output);
    }
  }

  @Command(
      name = "remove",
      description =
          "Removes the ACLs that 'acl add' creates with the same options, and prints them.")
  static final class Remove extends Change {
    @Override
    protected void run(Admin admin) throws CommandException, InterruptedException {
      Collection<AclBinding> removed =
          await(admin.deleteAcls(acls.stream().map(AclBinding::toFilter).toList()).all());
      if (removed.isEmpty()) {
        throw CommandException.failed(
            "there is no such ACL; pattern, host and permission must match too, see 'tidemark acl list'");
      }
      AclListCommand.print(removed, output);
    }
  }
}
