package dev.tidemark.partition;

import dev.tidemark.replica.LostTailEntry;
import dev.tidemark.shard.ShardCalls;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The lost tails of all data shards. Owned by shard 0. */
public final class BrokerLostTails implements LostTailAccess {
  /** The limit on entries per response. */
  private static final int MAX_TOLD = 10_000;

  private static final int MAX_UNREAD_TOLD = 100;

  private final ShardCalls<HostedLostTails> shards;

  public BrokerLostTails(ShardCalls<HostedLostTails> shards) {
    this.shards = shards;
  }

  @Override
  public void list(@Nullable String topic, Answer answer) {
    shards.<HostedLostTails.Found>gather(
        (tails, done) -> tails.find(topic, done),
        found -> answer.onDone(lines(found), null),
        failure -> answer.onDone(null, failure.toString()));
  }

  private static byte[] lines(List<HostedLostTails.Found> found) {
    List<LostTailEntry> all = new ArrayList<>();
    found.forEach(one -> all.addAll(one.entries()));
    all.sort(
        Comparator.comparing(LostTailEntry::topic)
            .thenComparingInt(LostTailEntry::partition)
            .thenComparingLong(LostTailEntry::atMs));
    StringBuilder text = new StringBuilder().append(all.size()).append('\n');
    for (LostTailEntry entry : all.subList(0, Math.min(all.size(), MAX_TOLD))) {
      text.append(entry.toLine()).append('\n');
    }
    List<String> unread =
        found.stream().flatMap(one -> one.unread().stream()).distinct().sorted().toList();
    for (String one : unread.subList(0, Math.min(unread.size(), MAX_UNREAD_TOLD))) {
      text.append(UNREAD).append(one.replace('\n', ' ')).append('\n');
    }
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public void read(Place place, long position, Answer answer) {
    onOwner(place, (tails, relay) -> tails.read(place, position, relay), answer);
  }

  @Override
  public void drop(Place place, Answer answer) {
    onOwner(place, (tails, relay) -> tails.drop(place, relay), answer);
  }

  private void onOwner(Place place, BiConsumer<HostedLostTails, Answer> call, Answer answer) {
    shards.<Runnable>call(
        shards.placement().ownerOf(place.topic(), place.partition()),
        (tails, done) ->
            call.accept(
                tails, (content, refusal) -> done.accept(() -> answer.onDone(content, refusal))),
        Runnable::run,
        failure -> answer.onDone(null, failure.toString()));
  }
}
