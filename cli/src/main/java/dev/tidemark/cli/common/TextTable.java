package dev.tidemark.cli.common;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A text table whose columns are as wide as their contents. */
public final class TextTable {
  private static final String GAP = "  ";
  private static final String EMPTY_CELL = "-";

  private final List<List<String>> rows = new ArrayList<>();

  public TextTable(String... heading) {
    rows.add(List.of(heading));
  }

  /** Adds a row. A null or empty cell is shown as "-". */
  public void add(@Nullable Object... cells) {
    List<String> row = new ArrayList<>(cells.length);
    for (Object cell : cells) {
      row.add(cell == null || cell.toString().isEmpty() ? EMPTY_CELL : escape(cell.toString()));
    }
    rows.add(row);
  }

  /**
   * Escapes control characters, so that client data cannot break the table or control the terminal.
   */
  public static String escape(String text) {
    if (text.chars().noneMatch(Character::isISOControl)) {
      return text;
    }
    StringBuilder shown = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      char one = text.charAt(i);
      if (!Character.isISOControl(one)) {
        shown.append(one);
      } else if (one == '\n') {
        shown.append("\\n");
      } else if (one == '\t') {
        shown.append("\\t");
      } else {
        shown.append(String.format(Locale.ROOT, "\\u%04x", (int) one));
      }
    }
    return shown.toString();
  }

  public void print() {
    print(System.out);
  }

  public void print(PrintStream out) {
    int columns = rows.get(0).size();
    int[] widths = new int[columns];
    for (List<String> row : rows) {
      for (int i = 0; i < columns; i++) {
        widths[i] = Math.max(widths[i], row.get(i).length());
      }
    }
    for (List<String> row : rows) {
      StringBuilder line = new StringBuilder();
      for (int i = 0; i < columns; i++) {
        line.append(row.get(i)).append(" ".repeat(widths[i] - row.get(i).length())).append(GAP);
      }
      out.println(line.toString().stripTrailing());
    }
  }
}
