package dev.tidemark.fuzz.generated;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * A request that is ordinary except for a few fields, so that it passes the first validation.
 *
 * @param arrays the twists of arrays, by path
 * @param values the twists of values and of array elements, by path
 * @param seed the seed of all other choices; requests of the same plan differ only in their fresh
 *     names
 */
record Plan(
    ApiKeys api, short version, Map<String, Twist> arrays, Map<String, Twist> values, long seed) {
  static final Field CLIENT_ID =
      new Field("ClientId", "ClientId", "string", false, true, "", -1, List.of());

  static Plan ordinary(ApiKeys api, short version, long seed) {
    return new Plan(api, version, new TreeMap<>(), new TreeMap<>(), seed);
  }

  static Plan draw(ApiKeys api, SplittableRandom random) {
    short version = (short) random.nextInt(api.oldestVersion(), api.latestVersion() + 1);
    Plan plan = ordinary(api, version, random.nextLong());
    List<Field> fields = new ArrayList<>(Field.request(api, version).descendants());
    if (random.nextInt(7) == 0) {
      plan.addProduct(fields, random);
    } else {
      fields.add(CLIENT_ID);
      for (int left = random.nextInt(3); left > 0; left--) {
        plan.twist(any(fields, random), random);
      }
    }
    return plan;
  }

  /** Costs that are a product of two sizes need a long text, in or beside a large array. */
  private void addProduct(List<Field> fields, SplittableRandom random) {
    List<Field> texts = new ArrayList<>();
    for (Field field : fields) {
      if (field.type().equals("string")) { // names and ids are what a broker copies and keeps
        texts.addAll(Collections.nCopies(field.entity().isEmpty() ? 1 : 5, field));
      }
    }
    if (texts.isEmpty()) {
      return;
    }
    Field text = any(texts, random);
    String struct = text.path().substring(0, text.path().lastIndexOf('.'));
    List<Field> near =
        fields.stream()
            .filter(field -> field.isArray() && field.path().startsWith(struct))
            .toList();
    values.put(text.path(), Twist.LONGEST);
    if (!near.isEmpty()) {
      arrays.put(any(near, random).path(), any(Twist.OF_SIZE, random));
    }
  }

  boolean isProduct() {
    return values.containsValue(Twist.LONGEST);
  }

  private void twist(Field field, SplittableRandom random) {
    if (field.isArray() && (field.type().equals("struct") || random.nextBoolean())) {
      arrays.put(field.path(), any(Twist.OF_ARRAYS, random));
    } else if (field.type().equals("string")) {
      boolean isSyntax = Vocabulary.isPattern(field) && random.nextBoolean();
      values.put(field.path(), isSyntax ? Twist.SYNTAX : any(Twist.OF_TEXT, random));
    } else {
      values.put(field.path(), any(Twist.OF_OTHERS, random));
    }
  }

  static <T> T any(List<T> choices, SplittableRandom random) {
    return choices.get(random.nextInt(choices.size()));
  }

  @Override
  public String toString() {
    return "%s v%d %s %s".formatted(api.name, version, arrays, values);
  }
}
