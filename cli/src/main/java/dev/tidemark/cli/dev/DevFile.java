package dev.tidemark.cli.dev;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.CommandText;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.server.declared.Change;
import dev.tidemark.server.declared.Declaration;
import dev.tidemark.server.declared.DeclarationException;
import dev.tidemark.server.declared.DeclarationFile;
import dev.tidemark.server.declared.DeclaredUser;
import dev.tidemark.server.declared.Kind;
import dev.tidemark.server.declared.Plan;
import dev.tidemark.server.declared.ScramLogins;
import dev.tidemark.server.node.LocalSecurity;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;

/** What {@code dev --apply} does with its file. */
final class DevFile {
  private final String path;
  private final Declaration declared;
  private final List<String> remarks = new ArrayList<>();

  /** Reads the file, so that a mistake is reported before a broker starts. */
  DevFile(String path) throws CommandException {
    this.path = path;
    try {
      this.declared = DeclarationFile.read(Path.of(path));
    } catch (DeclarationException e) {
      throw CommandException.failed(String.valueOf(e.getMessage()));
    }
  }

  void apply(Properties client, DevOptions options) throws CommandException {
    Map<String, DeclaredUser> users = new LinkedHashMap<>(declared.users());
    // The brokers and the files of --secure log in with these users' generated passwords.
    if (users.keySet().removeAll(Set.of(LocalSecurity.ADMIN, DevSecurity.USER))
        && options.secure()) {
      remarks.add(
          "%s and %s keep their generated passwords."
              .formatted(LocalSecurity.ADMIN, DevSecurity.USER));
    }
    Declaration fitted =
        new Declaration(
                declared.sections(), declared.topics(), users, declared.acls(), declared.quotas())
            .fittedTo(options.brokers());
    if (!options.secure()) {
      fitted = fitted.without(Kind.USERS).without(Kind.ACLS);
      if (!declared.users().isEmpty() || !declared.acls().isEmpty()) {
        remarks.add("Its users and ACLs need --secure, and are left out.");
      }
    }
    try (Admin admin = Admin.create(client)) {
      Plan plan =
          Plan.validated(
              admin,
              fitted,
              new Plan.Options(Set.of(), false, System.getenv(), ScramLogins.of(client)));
      Optional<Change> drop = plan.changes().stream().filter(Change::dropsRecords).findFirst();
      if (drop.isPresent()) {
        throw CommandException.failed(
            "%s; to make that change, start dev without --apply and run: tidemark apply %s --allow-data-loss"
                .formatted(drop.get().text(), CommandText.quote(path)));
      }
      plan.apply();
      remarks.add(0, "Changes: " + plan.changes().size() + ".");
      remarks.addAll(plan.notes());
    } catch (DeclarationException e) {
      throw CommandException.failed(String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      throw CommandException.failed("the process was stopped before " + path + " was applied", e);
    }
  }

  void announce() {
    System.out.println(TextTable.escape("Applied:   " + path + ". " + String.join(" ", remarks)));
  }
}
