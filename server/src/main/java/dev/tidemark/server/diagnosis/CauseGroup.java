package dev.tidemark.server.diagnosis;

import static java.util.Objects.requireNonNull;

import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An observation that no other explains, and those that it explains, the worst first. */
record CauseGroup(Observation root, List<Observation> consequences) {
  private static final int MAX_LISTED_PER_CHECK = 5;

  /** Groups observations, the worst group first. Among equals, the given order holds. */
  static List<CauseGroup> of(List<Observation> observations) {
    List<Observation> sorted =
        observations.stream()
            .distinct()
            .sorted(
                Comparator.comparing((Observation one) -> one.finding().severity())
                    .thenComparing(Observation::isInternal))
            .toList();
    Map<Fault, Observation> proofs = new HashMap<>();
    sorted.forEach(one -> one.proves().forEach(fault -> proofs.putIfAbsent(fault, one)));
    // A finding that has a cause of its own must not pull the others of its check under that cause.
    proofs.keySet().removeIf(Fault.Repeated.class::isInstance);
    sorted.stream()
        .filter(one -> causeOf(one, proofs).equals(one))
        .toList()
        .forEach(one -> one.proves().forEach(fault -> proofs.putIfAbsent(fault, one)));

    Map<Observation, List<Observation>> byRoot = new HashMap<>();
    for (Observation one : sorted) {
      Observation root = rootOf(one, proofs);
      List<Observation> explained = byRoot.computeIfAbsent(root, key -> new ArrayList<>());
      if (!root.equals(one)) {
        explained.add(one);
      }
    }
    return observations.stream()
        .distinct()
        .filter(byRoot::containsKey)
        .map(root -> new CauseGroup(root, requireNonNull(byRoot.get(root))))
        .sorted(
            Comparator.comparing(CauseGroup::severity)
                .thenComparing(group -> group.root.isInternal()))
        .toList();
  }

  private static Observation causeOf(Observation one, Map<Fault, Observation> proofs) {
    return one.suspects().stream()
        .map(proofs::get)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(one);
  }

  /** Ends because a check suspects only faults that are more fundamental than those it proves. */
  private static Observation rootOf(Observation one, Map<Fault, Observation> proofs) {
    Observation cause = causeOf(one, proofs);
    return cause.equals(one) ? one : rootOf(cause, proofs);
  }

  CauseGroup seenWith(Predicate<Observation.Restriction> permitted) {
    return new CauseGroup(
        root.seenWith(permitted),
        consequences.stream().map(one -> one.seenWith(permitted)).toList());
  }

  Stream<Observation> observations() {
    return Stream.concat(Stream.of(root), consequences.stream());
  }

  Stream<Finding> findings() {
    return observations().map(Observation::finding);
  }

  Severity severity() {
    return findings().limit(2).map(Finding::severity).min(Comparator.naturalOrder()).orElseThrow();
  }

  Cause summary() {
    List<String> lines = new ArrayList<>();
    byCheck(one -> !one.isInternal() && !one.isHidden())
        .forEach((check, all) -> {
          all.stream()
              .limit(MAX_LISTED_PER_CHECK)
              .forEach(one -> lines.add(check + " " + one.subject() + ": " + one.problem()));
          if (all.size() > MAX_LISTED_PER_CHECK) {
            lines.add(check + ": " + (all.size() - MAX_LISTED_PER_CHECK) + " more.");
          }
        });
    counts(one -> !one.isInternal() && one.isHidden())
        .ifPresent(counts -> lines.add("In topics that ACLs hide: " + counts + "."));
    counts(Observation::isInternal)
        .ifPresent(counts -> lines.add("In internal topics: " + counts + "."));
    Finding cause = root.finding();
    return new Cause(
        cause.check(),
        severity(),
        cause.subject(),
        cause.problem() + possibleLoss(),
        advice().remedy(),
        advice().command(),
        lines);
  }

  private Map<String, List<Finding>> byCheck(Predicate<Observation> selected) {
    return consequences.stream()
        .filter(selected)
        .map(Observation::finding)
        .collect(Collectors.groupingBy(Finding::check, LinkedHashMap::new, Collectors.toList()));
  }

  private Optional<String> counts(Predicate<Observation> selected) {
    return byCheck(selected).entrySet().stream()
        .map(one -> one.getValue().size() + " " + one.getKey())
        .reduce((first, second) -> first + ", " + second);
  }

  /**
   * If a broker took partitions offline, their remedy also covers the case that it cannot return.
   */
  private Finding advice() {
    boolean isDown = root.finding().check().equals("broker-fenced");
    return observations()
        .filter(one -> !one.isHidden())
        .map(Observation::finding)
        .filter(one -> isDown && one.check().equals("offline"))
        .findFirst()
        .orElse(root.finding());
  }

  /** Users' records that may have gone down with a broker belong in the first line. */
  private String possibleLoss() {
    List<String> partitions =
        consequences.stream()
            .filter(one -> one.finding().check().equals(LostTailChecks.CHECK) && !one.isInternal())
            .map(one -> one.isHidden() ? "a hidden topic" : one.finding().subject())
            .distinct()
            .toList();
    return partitions.isEmpty() || !root.topic().isEmpty()
        ? ""
        : " The latest records of "
            + Phrases.firstAndCount(partitions)
            + " may be lost. "
            + LostTailChecks.SAFE_RECORDS;
  }
}
