package dev.tidemark.client;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Remembers tokens per partition, so that reads include the session's writes and never see an older
 * state than an earlier read. After a {@link PositionException}, reads keep requiring the rejected
 * token until {@link #adopt} is called. A session is thread-safe and holds no connections.
 */
public final class Session {
  private final TidemarkClient client;
  private final Map<TopicPartition, List<Token>> tokens = new HashMap<>();

  Session(TidemarkClient client) {
    this.client = client;
  }

  /** Like {@link TidemarkClient#write}, and remembers the token. */
  public Token write(ProducerRecord<byte[], byte[]> record) {
    return observe(record.topic(), client.write(record));
  }

  /** Like {@link TidemarkClient#read}, at the session level. */
  public ReadResult read(TopicPartition partition, long offset) {
    List<Token> required = tokens(partition);
    ReadResult result = client.read(partition, offset, Consistency.session(required));
    replace(partition, required, result.token());
    return result;
  }

  /** Like {@link KeyValueView#put}, and remembers the token. */
  public <K, V> Token put(KeyValueView<K, V> view, K key, V value) {
    return observe(view.topic(), view.put(key, value));
  }

  /** Like {@link KeyValueView#delete}, and remembers the token. */
  public <K> Token delete(KeyValueView<K, ?> view, K key) {
    return observe(view.topic(), view.delete(key));
  }

  /** Like {@link KeyValueView#get}, at the session level. */
  public <K, V> Lookup<V> get(KeyValueView<K, V> view, K key) {
    TopicPartition partition = view.partitionOf(key);
    List<Token> required = tokens(partition);
    Lookup<V> result = view.get(key, Consistency.session(required));
    replace(partition, required, result.token());
    return result;
  }

  /**
   * Adds a token from elsewhere, such as another service, so that later reads include its record.
   * Returns the token.
   */
  public Token observe(String topic, Token token) {
    replace(new TopicPartition(topic, token.partition()), List.of(), token);
    return token;
  }

  /** Replaces the partition's tokens, usually with {@link PositionException#currentToken}. */
  public synchronized void adopt(String topic, Token token) {
    tokens.put(new TopicPartition(topic, token.partition()), List.of(token));
  }

  /**
   * Returns the tokens that the next read must include: one per leader epoch since the last read.
   */
  public synchronized List<Token> tokens(TopicPartition partition) {
    return tokens.getOrDefault(partition, List.of());
  }

  private synchronized void replace(TopicPartition partition, List<Token> verified, Token token) {
    List<Token> remaining = new ArrayList<>(tokens(partition));
    remaining.removeAll(verified);
    remaining.add(token);
    tokens.put(partition, Consistency.latestPerEpoch(remaining));
  }
}
