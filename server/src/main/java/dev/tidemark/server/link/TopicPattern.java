package dev.tidemark.server.link;

import com.google.re2j.PatternSyntaxException;
import dev.tidemark.metadata.LinkConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.internals.Topic;

/**
 * Selects a link's topics. A name that starts with {@code __} is often private to the source's
 * brokers, so it needs an alternative of the pattern that starts with {@code __} too.
 */
final class TopicPattern {
  static final String RESERVED = "__";

  private TopicPattern() {}

  static Predicate<String> compile(String regex) {
    List<Predicate<String>> explicit = new ArrayList<>();
    int start = 0;
    for (int end = 0; end <= regex.length() && regex.indexOf(RESERVED, start) >= 0; end++) {
      if (end == regex.length() || regex.charAt(end) == '|') {
        try {
          Predicate<String> alternative = LinkConfig.compile(regex.substring(start, end));
          if (regex.startsWith(RESERVED, start)) {
            explicit.add(alternative);
          }
          start = end + 1;
        } catch (PatternSyntaxException | InvalidRegularExpression e) {
          // This bar is escaped, or within a group or class.
        }
      }
    }
    return LinkConfig.compile(regex)
        .and(name ->
            !name.startsWith(RESERVED)
                || (!Topic.isInternal(name) && explicit.stream().anyMatch(one -> one.test(name))));
  }
}
