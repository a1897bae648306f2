package dev.tidemark.partition.request;

import dev.tidemark.env.Reply;
import dev.tidemark.replica.losttail.LostTailEntry;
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
  private static final int MAX_ENTRIES = 10_000;

  private static final int MAX_READ_ERRORS = 100;

  private final ShardCalls<HostedLostTails> shards;

  public BrokerLostTails(ShardCalls<HostedLostTails> shards) {
    this.shards = shards;
  }

  @Override
  public void list(@Nullable String topic, Reply<byte[]> reply) {
    shards.<HostedLostTails.Found>gather(
        (tails, done) -> tails.find(topic, done),
        found -> reply.succeed(lines(found)),
        reply::fail);
  }

  private static byte[] lines(List<HostedLostTails.Found> found) {
    List<LostTailEntry> all = new ArrayList<>();
    found.forEach(one -> all.addAll(one.entries()));
    all.sort(
        Comparator.comparing(LostTailEntry::topic)
            .thenComparingInt(LostTailEntry::partition)
            .thenComparingLong(LostTailEntry::atMs));
    StringBuilder text = new StringBuilder().append(all.size()).append('\n');
    for (LostTailEntry entry : all.subList(0, Math.min(all.size(), MAX_ENTRIES))) {
      text.append(entry.toLine()).append('\n');
    }
    List<String> unread =
        found.stream().flatMap(one -> one.unread().stream()).distinct().sorted().toList();
    for (String one : unread.subList(0, Math.min(unread.size(), MAX_READ_ERRORS))) {
      text.append(UNREAD).append(one.replace('\n', ' ')).append('\n');
    }
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public void read(TailId tailId, long position, Reply<byte[]> reply) {
    onOwner(tailId, (tails, relay) -> tails.read(tailId, position, relay), reply);
  }

  @Override
  public void drop(TailId tailId, Reply<byte[]> reply) {
    onOwner(tailId, (tails, relay) -> tails.drop(tailId, relay), reply);
  }

  private void onOwner(
      TailId tailId, BiConsumer<HostedLostTails, Reply<byte[]>> call, Reply<byte[]> reply) {
    shards.<Runnable>call(
        shards.placement().ownerOf(tailId.topic(), tailId.partition()),
        (tails, done) -> call.accept(tails, reply.via(done)),
        Runnable::run,
        reply::fail);
  }
}
