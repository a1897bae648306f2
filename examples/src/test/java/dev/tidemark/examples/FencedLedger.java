package dev.tidemark.examples;

import dev.tidemark.client.Token;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * A SQL database that accepts writes only from the holder of the highest fencing token it has seen.
 */
final class FencedLedger implements AutoCloseable {
  private final Connection database;

  FencedLedger(String url) throws SQLException {
    database = DriverManager.getConnection(url);
    try (var schema = database.createStatement()) {
      schema.execute("CREATE TABLE ledger (id INT GENERATED ALWAYS AS IDENTITY, entry VARCHAR)");
      schema.execute("CREATE TABLE fence (topic_id VARCHAR, leader_epoch INT, log_offset BIGINT)");
      schema.execute("INSERT INTO fence VALUES (NULL, -1, -1)");
    }
    database.setAutoCommit(false);
  }

  /** Returns false if the token is outranked. The row lock on the fence lasts until the commit. */
  boolean append(Token token, String entry) throws SQLException {
    try (var fence =
            database.prepareStatement(
                """
                UPDATE fence SET topic_id = ?1, leader_epoch = ?2, log_offset = ?3
                WHERE (topic_id IS NULL OR topic_id = ?1) AND (leader_epoch, log_offset) <= (?2, ?3)
                """);
        var insert = database.prepareStatement("INSERT INTO ledger (entry) VALUES (?)")) {
      fence.setString(1, token.topicId().toString());
      fence.setInt(2, token.leaderEpoch());
      fence.setLong(3, token.offset());
      if (fence.executeUpdate() == 0) {
        return false;
      }
      insert.setString(1, entry);
      insert.executeUpdate();
      database.commit();
      return true;
    } finally {
      database.rollback();
    }
  }

  List<String> entries() throws SQLException {
    List<String> entries = new ArrayList<>();
    try (var query = database.createStatement();
        var rows = query.executeQuery("SELECT entry FROM ledger ORDER BY id")) {
      while (rows.next()) {
        entries.add(rows.getString(1));
      }
    }
    return entries;
  }

  @Override
  public void close() throws SQLException {
    database.close();
  }
}
