package dev.tidemark.server.declared;

import dev.tidemark.server.survey.ClusterCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.jspecify.annotations.Nullable;

/** The changes that make a cluster match a file. Calls block. */
public final class Plan {
  /**
   * How long to wait while no further change arrives at a broker. A Kafka broker shows none while
   * it creates the logs of earlier ones, which can take a minute for some thousand partitions.
   */
  public static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(90);

  private static final long MIN_POLL_MS = 20;
  private static final long MAX_POLL_MS = 500;
  private static final int ANY_BROKER = -1;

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
    plan.compare(new ClusterReader(admin));
    plan.validate();
    return plan;
  }

  private void compare(ClusterView cluster) throws DeclarationException, InterruptedException {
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

  private void compareAcls(ClusterView cluster) throws DeclarationException, InterruptedException {
    try {
      sections.add(
          new AclSection(file.acls(), cluster.acls(), options.logins().principal(), difference));
    } catch (DeclarationException e) {
      if (!(e.getCause() instanceof SecurityDisabledException)) {
        throw e;
      }
      if (!file.acls().isEmpty()) {
        difference.problems.add(
            "the cluster has no authorizer, so ACLs would protect nothing; set one as docs/secure/security.md describes, or remove the ACLs from the file");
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
   * Makes the changes, and waits until some broker reports them. Nothing is deleted unless
   * everything else has succeeded.
   */
  public void apply() throws DeclarationException, InterruptedException {
    List<Integer> _ = apply(Map.of(ANY_BROKER, new ClusterReader(admin)));
  }

  /**
   * Like {@link #apply()}, but waits for each of these brokers that responds, since the next run
   * may ask any of them.
   *
   * @return the ids of those that still lacked a change after {@link #PROGRESS_TIMEOUT}
   */
  public List<Integer> apply(ClusterCalls calls, Collection<Node> brokers)
      throws DeclarationException, InterruptedException {
    Set<String> topics =
        difference.changes.stream()
            .filter(one -> one.kind().section() == Kind.TOPICS)
            .map(Change::name)
            .collect(Collectors.toSet());
    Map<Integer, ClusterView> views = new TreeMap<>();
    brokers.forEach(broker -> views.put(broker.id(), new BrokerView(calls, broker, topics)));
    return apply(views);
  }

  private List<Integer> apply(Map<Integer, ClusterView> views)
      throws DeclarationException, InterruptedException {
    if (difference.changes.isEmpty()) {
      return List.of();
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
      List<Integer> lagging = awaitVisible(views);
      if (users != null) {
        users.putOwnPassword(admin, problems);
        problems.throwIfAny(outcome);
      }
      return lagging;
    } catch (DeclarationException e) {
      throw e.getCause() == null
          ? e
          : new DeclarationException(e.getMessage() + "\n" + outcome, e.getCause());
    }
  }

  /** Brokers apply a change after the controller. Returns the keys of the views that still lag. */
  private List<Integer> awaitVisible(Map<Integer, ClusterView> views) throws InterruptedException {
    Optional<String> ownUser = options.logins().ownUser();
    Set<Change> made =
        difference.changes.stream()
            .filter(one -> one.kind() != Kind.USERS || !ownUser.equals(Optional.of(one.name())))
            .collect(Collectors.toSet());
    Map<Integer, ClusterView> lagging = new TreeMap<>(views);
    long fewestMissing = Long.MAX_VALUE;
    long progressNs = 0;
    for (long pauseMs = MIN_POLL_MS; ; pauseMs = Math.min(2 * pauseMs, MAX_POLL_MS)) {
      long missing = 0;
      for (var view = lagging.values().iterator(); view.hasNext(); ) {
        long own = countMissing(view.next(), made);
        missing += own;
        if (own == 0) {
          view.remove();
        }
      }
      if (missing < fewestMissing) {
        fewestMissing = missing;
        progressNs = System.nanoTime();
      }
      boolean isVisible = lagging.isEmpty() && (users == null || !users.rejectsLastPassword());
      if (isVisible || System.nanoTime() - progressNs > PROGRESS_TIMEOUT.toNanos()) {
        return List.copyOf(lagging.keySet());
      }
      Thread.sleep(pauseMs);
    }
  }

  private long countMissing(ClusterView view, Set<Change> made) throws InterruptedException {
    Declaration changed = file;
    for (Kind section : file.sections()) {
      if (made.stream().noneMatch(one -> one.kind().section() == section)) {
        changed = changed.without(section);
      }
    }
    Plan again =
        new Plan(admin, changed, new Options(options.pruned(), false, Map.of(), Logins.NONE));
    try {
      again.compare(view);
    } catch (DeclarationException e) {
      // The changes are made. They may have taken this user's right to look, and a broker that is
      // down misleads no later run.
      return 0;
    }
    return again.difference.changes.stream().filter(made::contains).count();
  }
}
