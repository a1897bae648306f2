package dev.tidemark.server.declared;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.jspecify.annotations.Nullable;

/** The changes that make a cluster match a file. Calls block. */
public final class Plan {
  private static final Duration VISIBLE_TIMEOUT = Duration.ofSeconds(10);
  private static final long POLL_MS = 50;

  private final Admin admin;
  private final Declaration file;
  private final Options options;
  private final Difference difference;

  /** In the order of their additions: a new topic or user is protected from its first moment. */
  private final List<Section> sections = new ArrayList<>();

  private @Nullable UserSection users;

  /**
   * How to compare.
   *
   * @param pruned the kinds of which to delete what the file lacks
   * @param setsPasswords whether to set every password, without comparing it
   * @param environment the variables that hold passwords
   */
  public record Options(
      Set<Kind> pruned, boolean setsPasswords, Map<String, String> environment, Logins logins) {}

  private Plan(Admin admin, Declaration file, Options options) {
    this.admin = admin;
    this.file = file;
    this.options = options;
    this.difference = new Difference(options.pruned());
  }

  /** Compares, and throws unless the cluster would accept every change. Changes nothing. */
  public static Plan validated(Admin admin, Declaration file, Options options)
      throws DeclarationException, InterruptedException {
    for (Kind kind : options.pruned()) {
      if (!file.sections().contains(kind.section())) {
        throw new DeclarationException(
            "the file has no %s, so none can be pruned; to delete all of them, write '%1$s: %s'"
                .formatted(kind.section(), kind == Kind.ACLS || kind == Kind.QUOTAS ? "[]" : "{}"));
      }
    }
    Plan plan = new Plan(admin, file, options);
    plan.compare();
    plan.validate();
    return plan;
  }

  private void compare() throws DeclarationException, InterruptedException {
    ClusterReader cluster = new ClusterReader(admin);
    if (file.sections().contains(Kind.ACLS)) {
      compareAcls(cluster);
    }
    if (file.sections().contains(Kind.QUOTAS)) {
      sections.add(new QuotaSection(file.quotas(), cluster.quotas(), difference));
    }
    if (file.sections().contains(Kind.TOPICS)) {
      sections.add(new TopicSection(file.topics(), cluster, difference));
    }
    if (file.sections().contains(Kind.USERS)) {
      users = new UserSection(file.users(), cluster.users(), options, difference);
      sections.add(users);
    }
  }

  private void compareAcls(ClusterReader cluster)
      throws DeclarationException, InterruptedException {
    try {
      sections.add(
          new AclSection(file.acls(), cluster.acls(), options.logins().principal(), difference));
    } catch (DeclarationException e) {
      if (!(e.getCause() instanceof SecurityDisabledException)) {
        throw e;
      }
      if (!file.acls().isEmpty()) {
        difference.problems.add(
            "the cluster has no authorizer, so ACLs would protect nothing; set one as docs/security.md describes, or remove the ACLs from the file");
      }
    }
  }

  private void validate() throws DeclarationException, InterruptedException {
    if (changes().stream().anyMatch(one -> one.kind() == Kind.ACLS || one.kind() == Kind.USERS)
        && !new ClusterReader(admin).mayAlterCluster()) {
      throw new DeclarationException(
          "this user may not change ACLs and users", new ClusterAuthorizationException("alter"));
    }
    for (Section section : sections) {
      section.validate(admin, difference.problems);
    }
    difference.problems.throwIfAny("Nothing was changed.");
  }

  /** The changes, in the order of the file's sections. */
  public List<Change> changes() {
    return difference.changes.stream()
        .sorted(Comparator.comparing(one -> one.kind().section()))
        .toList();
  }

  /** Sentences about what was not compared, or stays although it is pruned. */
  public List<String> notes() {
    return List.copyOf(difference.notes);
  }

  /** What the cluster keeps although the file lacks it. */
  public Map<Kind, List<String>> kept() {
    return difference.kept();
  }

  /**
   * Makes the changes, and waits a moment until the cluster reports them. Nothing is deleted unless
   * everything else has succeeded.
   */
  public void apply() throws DeclarationException, InterruptedException {
    if (difference.changes.isEmpty()) {
      return;
    }
    String outcome =
        "Some changes may have been made. Remove the cause, and run this again for the rest.";
    Problems problems = new Problems();
    try {
      for (Section section : sections) {
        section.change(admin, problems);
        problems.throwIfAny(outcome);
      }
      for (Section section : sections) {
        section.put(admin, problems);
        problems.throwIfAny(outcome);
      }
      // The ACLs go last, since they may be what allows this user to do the rest.
      for (int i = sections.size() - 1; i >= 0; i--) {
        sections.get(i).delete(admin, problems);
        problems.throwIfAny(outcome);
      }
      awaitVisible();
      if (users != null) {
        users.putOwnPassword(admin, problems);
        problems.throwIfAny(outcome);
      }
    } catch (DeclarationException e) {
      throw e.getCause() == null
          ? e
          : new DeclarationException(e.getMessage() + "\n" + outcome, e.getCause());
    }
  }

  /** Brokers apply a change shortly after the controller, and the next command may ask them. */
  private void awaitVisible() throws InterruptedException {
    Optional<String> ownUser = options.logins().ownUser();
    Set<String> made = new HashSet<>();
    difference.changes.stream()
        .filter(one -> one.kind() != Kind.USERS || !ownUser.equals(Optional.of(one.name())))
        .forEach(one -> made.add(one.text()));
    long startNs = System.nanoTime();
    while (System.nanoTime() - startNs < VISIBLE_TIMEOUT.toNanos()) {
      Plan again =
          new Plan(admin, file, new Options(options.pruned(), false, Map.of(), Logins.NONE));
      try {
        again.compare();
      } catch (DeclarationException e) {
        return; // the changes are made, and may have taken this user's right to look
      }
      if (again.difference.changes.stream().noneMatch(one -> made.contains(one.text()))) {
        return;
      }
      Thread.sleep(POLL_MS);
    }
  }
}
