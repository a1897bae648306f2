package dev.tidemark.cli.losttail;

import dev.tidemark.cli.cluster.Brokers;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.server.survey.LostTailCalls;
import dev.tidemark.server.survey.LostTailId;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.Node;

/** Resolves the lost tail ids that users give. */
final class LostTailLookup {
  private static final Pattern FORM =
      Pattern.compile("(\\d{1,9}):([A-Za-z0-9._-]+)-(\\d{1,9}):(\\d{1,18}-\\d{1,9})");

  private LostTailLookup() {}

  static LostTailId parse(String text) throws CommandException {
    Matcher form = FORM.matcher(text);
    if (!form.matches()) {
      throw CommandException.usage(
          "'"
              + text
              + "' is not a lost tail id such as 1:orders-0:4-7; see 'tidemark lost-tail list'");
    }
    return new LostTailId(
        Integer.parseInt(form.group(1)),
        form.group(2),
        Integer.parseInt(form.group(3)),
        form.group(4));
  }

  /** Returns the entry that the broker lists under this id. */
  static LostTailEntry entry(LostTailCalls calls, Node broker, LostTailId id)
      throws CommandException, IOException {
    for (LostTailEntry entry : calls.list(broker, id.topic()).entries()) {
      if (id.identifies(entry)) {
        return entry;
      }
    }
    throw CommandException.failed(
        "broker " + id.broker() + " lists no lost tail " + id + "; see 'tidemark lost-tail list'");
  }

  /** Returns all registered brokers, including fenced ones, sorted by id. */
  static List<Node> brokers(Admin admin) throws CommandException, InterruptedException {
    Collection<Node> nodes =
        AdminCommand.await(
            admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true)).nodes());
    return nodes.stream().sorted(Comparator.comparingInt(Node::id)).toList();
  }

  /** Returns the broker that stores this lost tail. */
  static Node broker(Admin admin, LostTailId id) throws CommandException, InterruptedException {
    Brokers.requireAll(admin, List.of(id.broker()));
    for (Node node : brokers(admin)) {
      if (node.id() == id.broker() && !node.isFenced()) {
        return node;
      }
    }
    throw CommandException.failed("broker " + id.broker() + " has just been fenced; try again");
  }
}
