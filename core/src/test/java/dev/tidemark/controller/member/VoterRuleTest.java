package dev.tidemark.controller.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.controller.member.VoterRule.Health;
import dev.tidemark.controller.member.VoterRule.Origin;
import dev.tidemark.controller.member.VoterRule.Spare;
import dev.tidemark.controller.member.VoterRule.Voter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VoterRuleTest {
  /** A node is its id, its rack, and ? if down, ! if dead, * if unpaired or = if an operator's. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1              | 2           | ''
          1              | 2 3 4       | +2 +3
          1              | 2 3 4 5 6 7 | +2 +3 +4 +5
          1 2*           | ''          | -2
          1 2            | ''          | ''
          1 2            | 4           | +4
          1 2 3?         | 4           | ''
          1 2 3?         | 3           | -3 +3
          1 2 3 4? 5?    | 4 5         | -5 +5 -4 +4
          1 2 3!         | ''          | ''
          1 2 3!         | 4           | -3 +4
          1 2 3 4!       | ''          | -4
          1 2 3 4 5!     | ''          | ''
          1 2 3 4! 5!    | 6 7         | ''
          1a             | 2a 3b 4c    | +3 +4
          1              | 2a 3a       | +2 +3
          1a 2b 3c       | 4a 5a       | ''
          1a 2b 3c       | 4a 5a 6b    | +4 +6
          1a 2a 3b       | 4c          | -2 +4
          1a 2a 3b       | 4b          | ''
          1a= 2a= 3b=    | 4c          | ''
          """)
  void votersFollowTheNodes(String voters, String spares, String changes) {
    VoterRule rule =
        new VoterRule(
            parse(voters),
            parse(spares).stream().map(one -> new Spare(one.id(), one.rack())).toList());
    List<String> made = new ArrayList<>();
    settle(rule, made);
    assertThat(String.join(" ", made)).isEqualTo(changes);
  }

  @Test
  void everyClusterComesToRestAndToleratesNoFewerFailures() {
    Random random = new Random(1);
    for (int round = 0; round < 20_000; round++) {
      List<Voter> voters = new ArrayList<>();
      List<Spare> spares = new ArrayList<>();
      for (int id = 1; id <= 7; id++) {
        String rack = List.of("", "a", "a", "b", "c").get(random.nextInt(5));
        if (random.nextBoolean()) {
          voters.add(
              new Voter(
                  id,
                  rack,
                  List.of(Health.CAUGHT_UP, Health.DOWN, Health.DEAD)
                      .get(Math.max(0, random.nextInt(8) - 5)),
                  random.nextBoolean() ? Origin.JOINED : Origin.OPERATOR));
        }
        if (random.nextInt(3) == 0) {
          spares.add(new Spare(id, rack));
        }
      }
      VoterRule before = new VoterRule(voters, spares);
      if (tolerance(before) >= 0) {
        VoterRule after = settle(before, new ArrayList<>());
        assertThat(tolerance(after)).as("%s", before).isGreaterThanOrEqualTo(tolerance(before));
        assertThat(after.voters().size() % 2 == 1 || after.equals(before))
            .as("%s", before)
            .isTrue();
      }
    }
  }

  @Test
  void nothingChangesWithoutAMajority() {
    assertThat(new VoterRule(parse("1 2!"), List.of()).next()).isEmpty();
  }

  private static long tolerance(VoterRule rule) {
    return rule.voters().stream().filter(voter -> voter.health() == Health.CAUGHT_UP).count()
        - (rule.voters().size() / 2 + 1);
  }

  private static VoterRule settle(VoterRule rule, List<String> made) {
    assertThat(made).as("%s", rule).hasSizeLessThan(20);
    assertThat(tolerance(rule)).as("%s", rule).isNotNegative();
    VoterRule.Change change = rule.next().orElse(null);
    if (change == null) {
      return rule;
    }
    made.add((change.adds() ? "+" : "-") + change.id());
    List<Voter> voters = new ArrayList<>(rule.voters());
    List<Spare> spares = new ArrayList<>(rule.spares());
    if (change.adds()) {
      Spare spare =
          spares.stream().filter(one -> one.id() == change.id()).findFirst().orElseThrow();
      spares.remove(spare);
      voters.add(new Voter(spare.id(), spare.rack(), Health.CAUGHT_UP, Origin.JOINED));
    } else {
      Voter voter =
          voters.stream().filter(one -> one.id() == change.id()).findFirst().orElseThrow();
      voters.remove(voter);
      if (voter.health() == Health.CAUGHT_UP) {
        spares.add(new Spare(voter.id(), voter.rack()));
      }
    }
    return settle(new VoterRule(voters, spares), made);
  }

  private static List<Voter> parse(String nodes) {
    return Arrays.stream(nodes.split(" "))
        .filter(node -> !node.isEmpty())
        .map(node ->
            new Voter(
                node.charAt(0) - '0',
                node.replaceAll("[^a-z]", ""),
                node.endsWith("!")
                    ? Health.DEAD
                    : node.endsWith("?") ? Health.DOWN : Health.CAUGHT_UP,
                node.endsWith("*")
                    ? Origin.UNPAIRED
                    : node.endsWith("=") ? Origin.OPERATOR : Origin.JOINED))
        .toList();
  }
}
