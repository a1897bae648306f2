package dev.tidemark.cli;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.config.EditedText;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Replaces each {@code @FILE} with the arguments in that file. Picocli's own reader would change
 * passwords: it drops backslashes in quotes, and ends an argument at a quote or {@code #}.
 *
 * <p>Quotes open only at the start of an argument or of an option's value. In them, a backslash
 * stays unless a quote or backslash follows. Messages never show a line, since it may hold a
 * password.
 */
final class ArgumentFiles {
  private static final Pattern BEFORE_QUOTE = Pattern.compile("(--?[\\w-]+=)?");

  private final List<String> expanded = new ArrayList<>();
  private final Set<String> open = new HashSet<>();

  private ArgumentFiles() {}

  /**
   * An argument that names no readable file stays as it is, and {@code @@} stands for {@code @}.
   */
  static List<String> expand(List<String> arguments) throws CommandException {
    ArgumentFiles files = new ArgumentFiles();
    for (String argument : arguments) {
      files.add(argument);
    }
    return files.expanded;
  }

  private void add(String argument) throws CommandException {
    if (argument.startsWith("@@")) {
      expanded.add(argument.substring(1));
    } else if (argument.startsWith("@") && new File(argument.substring(1)).canRead()) {
      addFile(new File(argument.substring(1)));
    } else {
      expanded.add(argument);
    }
  }

  private void addFile(File file) throws CommandException {
    if (!open.add(file.getAbsolutePath())) {
      return; // it includes itself
    }
    List<String> lines;
    try {
      lines = EditedText.read(new FileInputStream(file)).lines().toList();
    } catch (IOException e) {
      throw CommandException.usage("cannot read @" + file + ": " + FailureText.of(e));
    }
    for (int i = 0; i < lines.size(); i++) {
      for (String argument : new Line(lines.get(i), file + ", line " + (i + 1)).arguments()) {
        add(argument);
      }
    }
    open.remove(file.getAbsolutePath());
  }

  private static final class Line {
    private final String text;
    private final String origin;
    private int at;

    Line(String text, String origin) {
      this.text = text;
      this.origin = origin;
    }

    List<String> arguments() throws CommandException {
      List<String> arguments = new ArrayList<>();
      while (at < text.length() && text.charAt(at) != '#' && !isContinuation()) {
        if (isAtEndOfArgument()) {
          at++;
        } else {
          arguments.add(argument());
        }
      }
      return arguments;
    }

    /** A backslash by itself at the end, as in a command that was copied from a shell. */
    private boolean isContinuation() {
      return text.charAt(at) == '\\' && text.substring(at + 1).isBlank();
    }

    private boolean isAtEndOfArgument() {
      return at == text.length() || text.charAt(at) <= ' ';
    }

    private String argument() throws CommandException {
      StringBuilder argument = new StringBuilder();
      while (!isAtEndOfArgument()) {
        char next = text.charAt(at++);
        if ((next == '\'' || next == '"') && BEFORE_QUOTE.matcher(argument).matches()) {
          appendQuoted(next, argument);
        } else {
          argument.append(next);
        }
      }
      return argument.toString();
    }

    private char afterBackslash() {
      boolean isEscape = at < text.length() && "\\\"'".indexOf(text.charAt(at)) >= 0;
      return isEscape ? text.charAt(at++) : '\\';
    }

    private void appendQuoted(char quote, StringBuilder argument) throws CommandException {
      while (at < text.length() && text.charAt(at) != quote) {
        char next = text.charAt(at++);
        argument.append(next == '\\' ? afterBackslash() : next);
      }
      if (at++ == text.length() || !isAtEndOfArgument()) {
        throw CommandException.usage(
            origin
                + ": a quote must be closed at the end of its argument. Put a value that contains quotes in double quotes, with a backslash before each double quote and backslash in it");
      }
    }
  }
}
