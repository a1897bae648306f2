package dev.tidemark.cli.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.TopicLink;
import dev.tidemark.testing.Await;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * One seed's operator and clients. West follows east through two links, and east follows west
 * through a third. Any command may fail, but one that succeeds is taken at its word.
 */
final class LinkHistory {
  private static final int STEPS = 30;
  private static final int MAX_TOPICS = 4;
  private static final List<String> VERBS =
      List.of(
          "create",
          "alter",
          "pause",
          "resume",
          "delete",
          "sync-acls",
          "fence",
          "unfence",
          "sync-offsets",
          "sync-offsets --to-source",
          "promote",
          "promote --dry-run",
          "promote --force",
          "reverse",
          "copy-back");

  private final Random random;
  private final String prefix;
  private final boolean isKafka;
  private final ModelSite east;
  private final ModelSite west;
  private final List<String> history;
  private final List<ModelTopic> topics = new ArrayList<>();

  LinkHistory(long seed, ModelSite east, ModelSite west, List<String> history) {
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.prefix = "s" + seed + "_";
    this.isKafka = seed % 2 == 0;
    this.east = east;
    this.west = west;
    this.history = history;
  }

  void run() throws Exception {
    addTopic();
    addTopic();
    for (ModelTopic topic : topics) {
      insist("create", west, topic);
    }
    if (!isKafka) {
      insist("create", east, topics.get(0));
    }
    for (int step = 0; step < STEPS; step++) {
      if (topics.size() < MAX_TOPICS && random.nextInt(12) == 0) {
        addTopic();
      }
      ModelTopic topic = pick(topics);
      runClients(topic);
      runOperator(topic);
    }
    for (ModelTopic topic : topics) {
      finish(topic);
    }
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String anyGroup() {
    return prefix + pick(List.of("g", "g", "h"));
  }

  private void addTopic() throws Exception {
    var kind = topics.isEmpty() ? ModelTopic.Kind.PLAIN : pick(List.of(ModelTopic.Kind.values()));
    var topic = new ModelTopic(prefix + pick(List.of("a", "b")) + topics.size(), kind, east, west);
    topics.add(topic);
    history.add("create " + kind + " " + topic.name);
    history.add(topic.consume(prefix + "g", 4, false));
  }

  private void runClients(ModelTopic topic) throws Exception {
    for (int count = random.nextInt(4); count > 0 && !topic.isGoingBack; count--) {
      int choice = random.nextInt(8);
      if (choice < 4) {
        history.add(
            topic.consume(anyGroup(), choice == 0 ? 1 : 1 + random.nextInt(5), choice == 0));
      } else if (choice == 4 && !west.link(topic.name).name().isEmpty()) {
        history.add("write %s in %s".formatted(topic.name, topic.away.name));
        topic.writeAway();
      } else if (topic.kind == ModelTopic.Kind.PLAIN || topic.kind == ModelTopic.Kind.COMPACTED) {
        history.add("write %s in %s: %s".formatted(topic.name, topic.home.name, topic.write()));
      }
    }
  }

  /** Half of the commands suit the topic's state, since blind ones alone would rarely get far. */
  private void runOperator(ModelTopic topic) throws Exception {
    String verb = pick(VERBS);
    ModelSite site = isKafka ? west : pick(List.of(east, west));
    boolean hasGoneBack = isKafka && topic.home == east && west.link(topic.name).isPromoted();
    if (random.nextBoolean() && !hasGoneBack) {
      site = isKafka ? west : topic.away;
      if (site.link(topic.name).isMirror()) {
        verb =
            pick(
                List.of(
                    "resume", "sync-offsets", "sync-offsets --to-source", "promote", "promote"));
      } else if (!links(site).contains(linkOf(site, topic))
          || west.link(topic.name).name().isEmpty()) {
        verb = pick(List.of("create", "alter"));
      } else {
        verb = isKafka ? "copy-back" : "reverse";
      }
    }
    // That would be a decision to give up the site that the clients use.
    if (verb.equals("reverse") && (isKafka || (site == topic.home && topic.mayHaveTwoWriters))) {
      return;
    }
    // Naming a promoted topic asks for the source's offsets in place of lower ones, such as a
    // reset's.
    boolean mayName = !verb.equals("sync-offsets") || site != topic.home;
    do {
      var cut =
          random.nextInt(3) == 0 ? pick(List.of(CutCommand.Cut.values())) : CutCommand.Cut.NONE;
      command(
          verb,
          site,
          topic,
          random.nextInt(3) > 0 && mayName,
          new CutCommand(cut, random.nextInt(4)));
    } while (random.nextInt(4) == 0);
  }

  private String linkOf(ModelSite site, ModelTopic topic) {
    return site == east ? prefix + "back" : topic.name.substring(0, prefix.length() + 1);
  }

  private static Set<String> links(ModelSite site) throws Exception {
    return new Site(site.name, site.node.admin, null).links().keySet();
  }

  private boolean command(
      String verb, ModelSite site, ModelTopic topic, boolean namesTopic, CutCommand runner)
      throws Exception {
    String link = linkOf(site, topic);
    ModelSite source = site == east ? west : east;
    // Without names, a reversal would take the other seeds' topics.
    boolean isNamed = namesTopic || verb.equals("reverse");
    String line =
        switch (verb) {
          case "create" ->
              "create %s --topics %s[0-2] --groups %s.* --sync-interval 1s"
                  .formatted(link, link, prefix);
          case "alter" -> "alter %s --topics %s.*".formatted(link, link);
          case "pause" -> "alter " + link + " --rate 0";
          case "resume" -> "alter " + link + " --rate unlimited";
          case "delete", "sync-acls" -> verb + " " + link;
          default -> verb + " " + link + (isNamed ? " " + topic.name : "") + " --timeout 5s";
        };
    site.node.writeLinkFile(link, source.node);
    Map<ModelTopic, TopicLink> before = new LinkedHashMap<>();
    for (ModelTopic one : isNamed ? List.of(topic) : topics) {
      if (linkOf(site, one).equals(link)) {
        before.put(one, site.link(one.name));
      }
    }

    var outcome = runner.run(line, site.node, source.node, isKafka);
    history.add("%s: %s -> %s".formatted(site.name, line, outcome.text()));
    for (var one : before.entrySet()) {
      followSwitch(verb, site, one.getKey(), one.getValue());
      if (outcome.succeeded() && (isNamed || one.getValue().name().equals(link))) {
        requirePromise(verb, site, one.getKey(), outcome);
      }
    }
    return outcome.succeeded();
  }

  /** A command may have switched a topic, whether or not it has succeeded. */
  private void followSwitch(String verb, ModelSite site, ModelTopic topic, TopicLink before)
      throws Exception {
    TopicLink now = site.link(topic.name);
    if (now.isPromoted() && !before.isPromoted()) {
      assertThat(verb).isIn("promote", "promote --force");
      topic.switchSites();
      if (verb.endsWith("--force")) {
        topic.acceptLoss();
      }
      topic.requireComplete(site);
    } else if (isKafka && topic.home == west && now.state() == TopicLink.State.FENCED) {
      topic.isGoingBack = true;
    }
  }

  private void requirePromise(
      String verb, ModelSite site, ModelTopic topic, CutCommand.Outcome outcome) throws Exception {
    boolean isMirror = site.link(topic.name).isMirror();
    if (verb.equals("promote")) {
      assertThat(site.name).as("the site of %s", topic.name).isEqualTo(topic.home.name);
      requireOnlyHome(topic);
    } else if (verb.equals("copy-back") && topic.isGoingBack) {
      topic.isGoingBack = false;
      topic.switchSites();
      requireOnlyHome(topic);
    } else if (verb.equals("reverse")) {
      assertThat(isMirror).isTrue();
      requireOnlyHome(topic);
      if (new Site(site.name, site.node.admin, null).link(linkOf(site, topic)).bytesPerSecond()
          > 0) {
        topic.requireComplete(site);
      } else {
        assertThat(outcome.results()).containsEntry("compared", false);
      }
    } else if (verb.equals("sync-offsets") && isMirror) {
      topic.requireComplete(site);
      topic.onOffsetsCopied();
      topic.moveReader(anyGroup(), site);

    } else if (verb.endsWith("--to-source") && isMirror) {
      topic.moveReadersHome();
      topic.requireComplete(topic.home);
    }
  }

  private static void requireOnlyHome(ModelTopic topic) throws Exception {
    topic.mayHaveTwoWriters = false;
    topic.writeAway();
    topic.requireComplete(topic.home);
  }

  private void insist(String verb, ModelSite site, ModelTopic topic) throws Exception {
    for (int attempt = 0; attempt < 5; attempt++) {
      if (command(verb, site, topic, true, new CutCommand(CutCommand.Cut.NONE, 0))) {
        return;
      }
    }
    throw new AssertionError(verb + " keeps failing for " + topic.name);
  }

  /** Completes what was begun, as the manual says. */
  private void finish(ModelTopic topic) throws Exception {
    ModelSite site = isKafka ? west : topic.away;
    if (!links(site).contains(linkOf(site, topic))) {
      insist("create", site, topic);
    }
    insist("alter", site, topic);
    insist("resume", site, topic);
    Await.until("the mirror " + topic.name, () -> !west.link(topic.name).name().isEmpty());
    if (site.link(topic.name).isMirror()) {
      insist("promote", site, topic);
    } else {
      insist(isKafka ? "copy-back" : "reverse", site, topic);
    }
    assertThat(topic.write()).as("%s takes writes in %s", topic.name, topic.home.name).isTrue();
    requireOnlyHome(topic);
  }

  /** Later seeds would be slowed by this one's links. */
  void cleanUp() throws Exception {
    for (ModelSite site : List.of(east, west)) {
      site.node.admin.deleteTopics(topics.stream().map(topic -> topic.name).toList()).all().get();
      for (String link : links(site)) {
        if (link.startsWith(prefix)) {
          new CutCommand(CutCommand.Cut.NONE, 0).run("delete " + link, site.node, site.node, false);
        }
      }
    }
    for (ModelTopic topic : topics) {
      east.node.admin.deleteAcls(List.of(SourceFence.aclOf(topic.name).toFilter())).all().get();
    }
  }
}
