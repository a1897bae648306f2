package dev.tidemark.controller;

import dev.tidemark.env.Timers;
import dev.tidemark.metadata.BrokerControlSettings;
import dev.tidemark.metadata.Reply;
import java.util.List;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Periodically moves leadership back to the preferred replicas (auto.leader.rebalance.enable). Sets a timer only while some partition has another leader. */
final class LeaderBalance {
  /** The most partitions moved per interval. */
  static final int MAX_MOVES = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(LeaderBalance.class);

  private final DecisionLoop loop;
  private final ElectionContext context;
  private final BrokerControlSettings settings;
  private final Timers timers;
  private boolean isSet;

  LeaderBalance(
      DecisionLoop loop, ElectionContext context, BrokerControlSettings settings, Timers timers) {
    this.loop = loop;
    this.context = context;
    this.settings = settings;
    this.timers = timers;
  }

  void onCommitted() {
    if (settings.autoRebalance() && !isSet && !context.index().notPreferred().isEmpty()) {
      isSet = true;
      timers.schedule(settings.rebalanceIntervalMs(), this::balance);
    }
  }

  private void balance() {
    isSet = false;
    if (loop.isActive()) {
      loop.decide(
          this::decide,
          new Reply<>() {
            @Override
            public void succeed(Integer moves) {
              if (moves > 0) {
                LOG.info("Moved the leadership of {} partitions back to their preferred replicas", moves);
              }
            }

            @Override
            public void fail(Throwable cause) {
              LOG.warn("Failed to rebalance leaders: {}", cause.getMessage());
            }
          });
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
