package dev.tidemark.server.metrics;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.AttributeNotFoundException;
import javax.management.DynamicMBean;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.ReflectionException;

/** A read-only MBean with the values of the latest scrape. Thread-safe. */
final class MetricBean implements DynamicMBean {
  private volatile Map<String, Object> values = Map.of();

  void set(Map<String, Object> latest) {
    values = Map.copyOf(latest);
  }

  @Override
  public Object getAttribute(String name) throws AttributeNotFoundException {
    Object value = values.get(name);
    if (value == null) {
      throw new AttributeNotFoundException(
          "There is no attribute " + name + ". Use one of " + values.keySet());
    }
    return value;
  }

  @Override
  public AttributeList getAttributes(String[] names) {
    Map<String, Object> latest = values;
    return new AttributeList(
        Arrays.stream(names)
            .filter(latest::containsKey)
            .map(name -> new Attribute(name, latest.get(name)))
            .toList());
  }

  @Override
  public void setAttribute(Attribute attribute) throws AttributeNotFoundException {
    throw new AttributeNotFoundException("Metrics are read-only.");
  }

  @Override
  public AttributeList setAttributes(AttributeList attributes) {
    return new AttributeList();
  }

  @Override
  public Object invoke(String operation, Object[] arguments, String[] signature)
      throws ReflectionException {
    throw new ReflectionException(
        new NoSuchMethodException(operation), "Metrics have no operations.");
  }

  @Override
  public MBeanInfo getMBeanInfo() {
    MBeanAttributeInfo[] attributes =
        new TreeMap<>(values)
            .entrySet().stream()
                .map(one ->
                    new MBeanAttributeInfo(
                        one.getKey(),
                        one.getValue().getClass().getName(),
                        one.getKey(),
                        true,
                        false,
                        false))
                .toArray(MBeanAttributeInfo[]::new);
    return new MBeanInfo(
        MetricBean.class.getName(), "See docs/run/monitoring.md", attributes, null, null, null);
  }
}
