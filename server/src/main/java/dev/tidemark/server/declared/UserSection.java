package dev.tidemark.server.declared;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.server.declared.Change.Action;
import dev.tidemark.server.diagnosis.Phrases;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;

/** Creates, changes and deletes SCRAM users. */
final class UserSection implements Section {
  private static final Set<ScramMechanism> BOTH =
      EnumSet.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512);

  private final Plan.Options options;
  private final Difference difference;
  private final Optional<String> ownUser;
  private final List<UserScramCredentialUpsertion> set = new ArrayList<>();
  private final List<UserScramCredentialDeletion> deleted = new ArrayList<>();

  /** The users whose passwords were not compared, by the reason. */
  private final Map<String, List<String>> unchecked = new LinkedHashMap<>();

  UserSection(
      Map<String, DeclaredUser> declared,
      Map<String, Map<ScramMechanism, Integer>> existing,
      Plan.Options options,
      Difference difference) {
    this.options = options;
    this.difference = difference;
    this.ownUser = options.logins().ownUser();
    declared.forEach((name, user) -> compare(name, user, existing.getOrDefault(name, Map.of())));
    existing.forEach((name, credentials) -> {
      DeclaredUser user = declared.get(name);
      if (user == null) {
        prune(name, credentials.keySet(), "");
      } else if (!user.mechanisms().isEmpty()) {
        credentials.keySet().stream()
            .filter(one -> !user.mechanisms().contains(one))
            .forEach(one -> prune(name, Set.of(one), one.mechanismName()));
      }
    });
    unchecked.forEach((reason, names) ->
        difference.notes.add(
            "The password of %s was not compared: %s."
                .formatted(Phrases.firstAndCount(names), reason)));
  }

  private void compare(String name, DeclaredUser user, Map<ScramMechanism, Integer> existing) {
    Set<ScramMechanism> wanted =
        !user.mechanisms().isEmpty()
            ? user.mechanisms()
            : existing.isEmpty() ? BOTH : existing.keySet();
    String detail;
    if (existing.isEmpty()) {
      // Kafka's SCRAM messages allow only ASCII names.
      if (!name.matches("\\p{ASCII}+") || name.startsWith("User:")) {
        difference.problems.add("user " + name + ": write it in ASCII, without the prefix User:");
      }
      detail = names(wanted);
    } else if (!existing.keySet().containsAll(wanted)) {
      detail = names(existing.keySet()) + " -> " + names(wanted);
    } else if (user.iterations() != null
        && wanted.stream().anyMatch(one -> !Objects.equals(existing.get(one), user.iterations()))) {
      detail = "iterations -> " + user.iterations();
    } else if (user.password() != null
        && (options.setsPasswords()
            || hasOtherPassword(name, user.password(), existing.keySet()))) {
      detail = "password";
    } else {
      return;
    }
    difference.changes.add(
        Change.of(existing.isEmpty() ? Action.ADD : Action.CHANGE, Kind.USERS, name, detail));
    // A mechanism that stays must not keep an old password.
    Set<ScramMechanism> all = EnumSet.copyOf(wanted);
    all.addAll(existing.keySet());
    setPassword(name, user, all, existing);
  }

  private static String names(Set<ScramMechanism> mechanisms) {
    return mechanisms.stream().map(ScramMechanism::mechanismName).collect(Collectors.joining(", "));
  }

  private boolean hasOtherPassword(
      String name, PasswordSource source, Set<ScramMechanism> existing) {
    String reason;
    try {
      String password = read(name, source);
      if (options.logins().mechanism().filter(existing::contains).isPresent()) {
        return options.logins().rejects(name, password);
      }
      reason =
          "that takes a login, and this connection does not use a mechanism of that user; --set-passwords sets it anyway";
    } catch (IOException e) {
      reason = String.valueOf(e.getMessage());
    }
    unchecked.computeIfAbsent(reason, key -> new ArrayList<>()).add(name);
    return false;
  }

  /** An export names variables that may never be set, but a missing file is a mistake. */
  private String read(String name, PasswordSource source) throws IOException {
    try {
      return source.read(options.environment());
    } catch (IOException e) {
      if (source instanceof PasswordSource.File) {
        difference.problems.add("user " + name + " needs a password, but " + e.getMessage());
      }
      throw e;
    }
  }

  private void setPassword(
      String name,
      DeclaredUser user,
      Set<ScramMechanism> mechanisms,
      Map<ScramMechanism, Integer> existing) {
    if (user.password() == null) {
      difference.problems.add(
          "user " + name + " needs a password; add password-env or password-file");
      return;
    }
    try {
      String password = user.password().read(options.environment());
      for (ScramMechanism mechanism : mechanisms) {
        int iterations =
            Objects.requireNonNullElse(
                user.iterations(), existing.getOrDefault(mechanism, DeclaredUser.MIN_ITERATIONS));
        set.add(
            new UserScramCredentialUpsertion(
                name, new ScramCredentialInfo(mechanism, iterations), password));
      }
    } catch (IOException e) {
      difference.problems.add("user " + name + " needs a password, but " + e.getMessage());
    }
  }

  private void prune(String name, Set<ScramMechanism> mechanisms, String detail) {
    if (isOwn(name)) {
      if (difference.prunes(Kind.USERS)) {
        difference.notes.add("User " + name + " stays, since this command is logged in with it.");
      }
    } else if (difference.deletes(Kind.USERS, detail.isEmpty() ? name : detail + " of " + name)) {
      mechanisms.forEach(one -> deleted.add(new UserScramCredentialDeletion(name, one)));
      difference.changes.add(Change.of(Action.DELETE, Kind.USERS, name, detail));
    }
  }

  private boolean isOwn(String name) {
    return ownUser.filter(name::equals).isPresent();
  }

  @Override
  public void put(Admin admin, Problems problems)
      throws DeclarationException, InterruptedException {
    send(
        admin,
        set.stream().filter(one -> !isOwn(one.user())).toList(),
        one -> one.credentialInfo().mechanism(),
        problems);
  }

  @Override
  public void delete(Admin admin, Problems problems)
      throws DeclarationException, InterruptedException {
    send(admin, deleted, UserScramCredentialDeletion::mechanism, problems);
  }

  /**
   * Whether the broker at which passwords are compared still rejects the last one that was set. No
   * listing shows a changed password, and a broker applies them in order.
   */
  boolean rejectsLastPassword() {
    Optional<ScramMechanism> mechanism = options.logins().mechanism();
    Optional<UserScramCredentialUpsertion> last =
        set.stream()
            .filter(one -> !isOwn(one.user()))
            .filter(one -> mechanism.equals(Optional.of(one.credentialInfo().mechanism())))
            .filter(one -> deleted.stream().noneMatch(gone -> gone.user().equals(one.user())))
            .reduce((earlier, later) -> later);
    try {
      return last.isPresent()
          && options.logins().rejects(last.get().user(), new String(last.get().password(), UTF_8));
    } catch (IOException e) {
      return false; // the next run reports that it cannot compare
    }
  }

  /** Comes last, since the admin client cannot open another connection afterward. */
  void putOwnPassword(Admin admin, Problems problems)
      throws DeclarationException, InterruptedException {
    for (UserScramCredentialUpsertion one :
        set.stream()
            .filter(own -> isOwn(own.user()))
            .sorted(
                Comparator.comparing(own ->
                    options
                        .logins()
                        .mechanism()
                        .equals(Optional.of(own.credentialInfo().mechanism()))))
            .toList()) {
      send(admin, List.of(one), own -> own.credentialInfo().mechanism(), problems);
    }
  }

  /** A request can change only one credential of each user. */
  private static <T extends UserScramCredentialAlteration> void send(
      Admin admin, List<T> all, Function<T, ScramMechanism> mechanismOf, Problems problems)
      throws DeclarationException, InterruptedException {
    for (ScramMechanism mechanism : BOTH) {
      AdminCalls.inBatches(
          all.stream().filter(one -> mechanismOf.apply(one) == mechanism).toList(),
          one -> 5,
          batch -> admin.alterUserScramCredentials(List.copyOf(batch)).values(),
          name -> "user " + name,
          problems);
    }
  }
}
