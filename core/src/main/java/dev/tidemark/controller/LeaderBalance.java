package dev.tidemark.controller;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.election.ElectionContext;
import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.controller.election.PartitionKey;
import dev.tidemark.controller.loop.DecisionLoop;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.metadata.BrokerControlConfig;
import java.util.List;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically moves leadership back to the preferred replicas (auto.leader.rebalance.enable). Sets
 * a timer only while some partition is not led by its preferred replica.
 */
final class LeaderBalance {
  /** The most partitions moved per interval. */
  static final int MAX_MOVES = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(LeaderBalance.class);

  private final DecisionLoop loop;
  private final ElectionContext context;
  private final BrokerControlConfig config;
  private final Timers timers;
  private boolean isScheduled;

  LeaderBalance(
      DecisionLoop loop, ElectionContext context, BrokerControlConfig config, Timers timers) {
    this.loop = loop;
    this.context = context;
    this.config = config;
    this.timers = timers;
  }

  void onCommitted() {
    if (config.autoRebalance() && !isScheduled && !context.index().notPreferred().isEmpty()) {
      isScheduled = true;
      timers.schedule(config.rebalanceIntervalMs(), this::balance);
    }
  }

  private void balance() {
    isScheduled = false;
    if (loop.isActive()) {
      loop.decide(
          this::decide,
          Reply.of(
              moves -> {
                if (moves > 0) {
                  LOG.info(
                      "Moved the leadership of {} partitions back to their preferred replicas",
                      moves);
                }
              },
              cause -> {
                LOG.warn("Failed to rebalance leaders: {}", cause.getMessage());
              }));
      onCommitted();
    }
  }

  private Decision<Integer> decide(MetadataImage image) {
    MetadataDraft draft = context.draft(image);
    int moves = 0;
    for (PartitionKey key : List.copyOf(context.index().notPreferred())) {
      if (moves == MAX_MOVES) {
        break;
      }
      if (draft.change(key).electPreferred()) {
        moves++;
      }
    }
    return draft.decision(moves);
  }
}
