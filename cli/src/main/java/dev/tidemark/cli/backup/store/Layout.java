package dev.tidemark.cli.backup.store;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.TextTable;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;

/** The names of a backup's files, which are the same in a directory and in a bucket. */
public final class Layout {
  static final String GENERATIONS = "generations";
  static final String DATA = "data";
  static final String INDEX = "index.json.gz";
  static final String PROGRESS = "progress.json.gz";

  private static final Pattern GENERATION =
      Pattern.compile(GENERATIONS + "/([1-9]\\d{0,8})[.]json[.]gz");
  private static final Pattern PARTITION = Pattern.compile(DATA + "/[\\w-]{22}-\\d+");
  private static final Set<String> OF_THE_SYSTEM =
      Set.of(
          "lost+found",
          "#recycle",
          "#snapshot",
          "@eaDir",
          "~snapshot",
          "$RECYCLE.BIN",
          "System Volume Information",
          "Thumbs.db",
          "desktop.ini");

  private Layout() {}

  /** Whether a file system, file server or file browser may put this into an empty directory. */
  public static boolean isHidden(String name) {
    return name.startsWith(".") || OF_THE_SYSTEM.contains(name);
  }

  static String generation(int number) {
    return GENERATIONS + "/" + number + ".json.gz";
  }

  /** Returns 0 if the key is not that of a generation. */
  static int numberOf(String key) {
    Matcher name = GENERATION.matcher(key);
    return name.matches() ? Integer.parseInt(name.group(1)) : 0;
  }

  static String partition(String topicId, int index) {
    return DATA + "/" + Uuid.fromString(topicId) + "-" + index;
  }

  static boolean isPartition(String key) {
    return PARTITION.matcher(key).matches();
  }

  static CommandException occupied(Object target, String entry) {
    return CommandException.failed(
        "%s is neither empty nor an online backup (it contains %s); choose another --to"
            .formatted(target, TextTable.escape(entry)));
  }

  static CommandException inUse(Object target) {
    return CommandException.failed(
        "another backup is writing to " + target + "; wait until it has finished");
  }

  static CommandException noBackup(Object target) {
    return CommandException.failed(
        target
            + " has no finished online backup that this user can read; name a directory that 'tidemark backup --to' has completed");
  }
}
