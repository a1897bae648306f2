package dev.tidemark.sim.scenario;

import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.StoredRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Draws the partition's replicas as plain text. Each row has a replica's role, high watermark and
 * LEO, and its log as cells of leader epoch and value, aligned by offset. Brackets enclose the log,
 * and a bar marks the high watermark. With transactions, a slash marks the LSO if it is below the
 * high watermark.
 */
final class ReplicaPicture {
  private static final int MAX_WIDTH = 92;
  private static final int MAX_CELL = 14;
  private static final int BORDER = 3;
  private static final String ELLIPSIS = "..";

  private final List<Row> rows = new ArrayList<>();
  private final TreeMap<Long, Integer> widths = new TreeMap<>();

  /** One replica's row. The LSO and the high watermark are -1 if the replica is not open. */
  private record Row(
      String label,
      boolean showsStable,
      long stable,
      long highWatermark,
      long start,
      long end,
      TreeMap<Long, String> cells) {
    String numbers() {
      String lso = stable < 0 ? "LSO -  " : "LSO " + stable + "  ";
      return (showsStable ? lso : "")
          + (highWatermark < 0 ? "HW -" : "HW " + highWatermark)
          + "  LEO "
          + end;
    }
  }

  private ReplicaPicture() {}

  /**
   * Draws the replicas of all clusters. A row starts with its cluster's name, unless that is empty.
   */
  static List<String> of(Map<String, ReplicaStage> stages) throws IOException {
    ReplicaPicture picture = new ReplicaPicture();
    boolean showsStable = stages.values().stream().anyMatch(ReplicaStage::hasTransactions);
    for (Map.Entry<String, ReplicaStage> stage : stages.entrySet()) {
      PartitionRegistration partition = stage.getValue().partition();
      for (int id : Arrays.stream(partition.replicas).sorted().toArray()) {
        picture.add(
            row((stage.getKey() + " " + id).strip(), stage.getValue(), partition, id, showsStable));
      }
    }
    return picture.lines();
  }

  private static Row row(
      String name, ReplicaStage stage, PartitionRegistration partition, int id, boolean showsStable)
      throws IOException {
    TreeMap<Long, String> cells = new TreeMap<>();
    PartitionReplica replica = stage.replica(id);
    long start = replica == null ? 0 : replica.log().logStartOffset();
    for (StoredRecord record : stage.log(id)) {
      if (record.offset() >= start) {
        cells.put(record.offset(), cell(record));
      }
    }
    long end = cells.isEmpty() ? start : cells.lastKey() + 1;
    return new Row(
        name + " " + role(stage, id, replica, partition),
        showsStable,
        replica == null ? -1 : replica.lastStableOffset(),
        replica == null ? -1 : replica.highWatermark(),
        replica == null && !cells.isEmpty() ? cells.firstKey() : start,
        replica == null ? end : replica.log().logEndOffset(),
        cells);
  }

  private static String cell(StoredRecord record) {
    String text = record.toString();
    return text.length() <= MAX_CELL
        ? text
        : text.substring(0, MAX_CELL - ELLIPSIS.length()) + ELLIPSIS;
  }

  private static String role(
      ReplicaStage stage,
      int id,
      @Nullable PartitionReplica replica,
      PartitionRegistration partition) {
    String committedRole = committedRole(id, partition);
    ClusterNode node = stage.node(id);
    if (!node.isRunning()) {
      return committedRole.isEmpty() ? "down" : "down, " + committedRole;
    }
    if (node.machine().isFrozen()) {
      return committedRole.isEmpty() ? "frozen" : "frozen, " + committedRole;
    }
    if (replica instanceof PartitionLeader) {
      boolean isCurrent = replica.leaderEpoch() == partition.leaderEpoch;
      String lease = stage.hasLease(id) ? "" : ", no lease";
      return (isCurrent ? committedRole : "deposed e" + replica.leaderEpoch()) + lease;
    }
    if (replica == null) {
      return "offline";
    }
    return committedRole.isEmpty() ? "behind" : committedRole;
  }

  /** The replica's role in the committed metadata. */
  private static String committedRole(int id, PartitionRegistration partition) {
    if (partition.leader == id) {
      return "leads e" + partition.leaderEpoch;
    }
    if (Arrays.stream(partition.isr).anyMatch(one -> one == id)) {
      return "in sync";
    }
    return Arrays.stream(partition.elr).anyMatch(one -> one == id) ? "eligible" : "";
  }

  private void add(Row row) {
    rows.add(row);
    row.cells.forEach((offset, text) -> widths.merge(offset, text.length(), Math::max));
  }

  private List<String> lines() {
    int labelWidth = rows.stream().mapToInt(row -> row.label.length()).max().orElse(0);
    int numbersWidth = rows.stream().mapToInt(row -> row.numbers().length()).max().orElse(0);
    int left = labelWidth + numbersWidth + 4;
    widths.replaceAll((offset, width) -> Math.max(width, String.valueOf(offset).length()));
    long first = firstVisible(MAX_WIDTH - left);
    List<String> lines = new ArrayList<>();
    StringBuilder offsets = new StringBuilder(" ".repeat(left));
    widths
        .tailMap(first)
        .forEach((offset, width) ->
            offsets.append(" ".repeat(BORDER)).append(pad(String.valueOf(offset), width)));
    if (!widths.isEmpty()) {
      lines.add(offsets.toString().stripTrailing());
    }
    for (Row row : rows) {
      String text = pad(row.label, labelWidth) + "  " + pad(row.numbers(), numbersWidth) + "  ";
      lines.add((text + log(row, first)).stripTrailing());
    }
    return lines;
  }

  /** The first offset to show, so that the cells from there to the end fit into the width. */
  private long firstVisible(int availableWidth) {
    int used = BORDER;
    long first = 0;
    for (long offset : widths.descendingKeySet()) {
      used += BORDER + widths.getOrDefault(offset, 0);
      if (used > availableWidth) {
        return first;
      }
      first = offset;
    }
    return first;
  }

  private String log(Row row, long first) {
    StringBuilder text = new StringBuilder();
    long from = widths.headMap(first).isEmpty() ? 0 : first;
    for (var column : widths.tailMap(first).entrySet()) {
      long offset = column.getKey();
      String border = border(row, from, offset);
      boolean isElided = text.isEmpty() && row.start < from && border.isBlank();
      text.append(isElided ? ELLIPSIS + " " : border);
      text.append(pad(row.cells.getOrDefault(offset, ""), column.getValue()));
      from = offset + 1;
    }
    return text.append(border(row, from, Long.MAX_VALUE)).toString();
  }

  /**
   * The separator between two cells. It shows the log's start, high watermark and end if they are
   * between {@code from} and {@code to}.
   */
  private static String border(Row row, long from, long to) {
    boolean starts = from <= row.start && row.start <= to;
    boolean ends = from <= row.end && row.end <= to;
    if (from <= row.highWatermark && row.highWatermark <= to) {
      return (starts ? "[" : " ") + "|" + (ends ? "]" : " ");
    }
    if (row.showsStable && from <= row.stable && row.stable <= to) {
      return starts ? "[/ " : " / ";
    }
    if (starts) {
      return ends ? "[] " : " [ ";
    }
    return ends ? " ] " : "   ";
  }

  private static String pad(String text, int width) {
    return text + " ".repeat(Math.max(0, width - text.length()));
  }
}
