package dev.tidemark.server.metrics;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.DataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.Quantile;
import io.prometheus.metrics.model.snapshots.SummarySnapshot.SummaryDataPointSnapshot;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;

/**
 * Keeps one MBean registered for each series of the latest scrape. Used by one thread at a time.
 */
final class MetricBeans {
  private final MBeanServer server;
  private final Map<String, MetricBean> registered = new HashMap<>();
  private final Map<String, MeterRates> meters = new HashMap<>();

  MetricBeans(MBeanServer server) {
    this.server = server;
  }

  /** {@code seconds} have passed since the previous update. */
  void update(Scrape scrape, double seconds) throws JMException {
    Map<String, Map<String, Object>> beans = new HashMap<>();
    for (MetricSnapshot family : scrape.snapshots()) {
      JmxNames.Target target =
          JmxNames.of(
              family.getMetadata().getName() + (family instanceof CounterSnapshot ? "_total" : ""));
      if (target != null) {
        family.getDataPoints().forEach(point -> add(beans, target, point, seconds));
      }
    }
    meters.keySet().retainAll(beans.keySet());
    publish(beans);
  }

  /** Unregisters all MBeans. The meters continue with the next update. */
  void clear() throws JMException {
    publish(Map.of());
  }

  private void add(
      Map<String, Map<String, Object>> beans,
      JmxNames.Target target,
      DataPointSnapshot point,
      double seconds) {
    String attribute = target.attribute();
    boolean isText = "current-state".equals(attribute);
    String name = target.nameWith(isText ? Labels.EMPTY : point.getLabels());
    Map<String, Object> attributes = beans.computeIfAbsent(name, _ -> new HashMap<>());
    if (point instanceof SummaryDataPointSnapshot summary) {
      addSummary(attributes, summary);
      return;
    }
    double value =
        point instanceof CounterDataPointSnapshot counter
            ? counter.getValue()
            : ((GaugeDataPointSnapshot) point).getValue();
    if (attribute != null) {
      attributes.put(attribute, isText ? point.getLabels().getValue(0) : value);
    } else if (target.bean().endsWith("PerSec")) {
      attributes.put("Count", (long) value);
      meters.computeIfAbsent(name, _ -> new MeterRates()).update(value, seconds, attributes);
    } else if (target.bean().endsWith("RequestHandlerAvgIdlePercent")) { // a meter in Kafka
      attributes.put("MeanRate", value);
      attributes.put("OneMinuteRate", value);
    } else if (target.bean().startsWith("kafka.") && !target.bean().endsWith("Percent")) {
      attributes.put("Value", (long) value);
    } else {
      attributes.put("Value", value);
    }
  }

  private static void addSummary(Map<String, Object> attributes, SummaryDataPointSnapshot summary) {
    attributes.put("Count", summary.getCount());
    attributes.put("Mean", summary.getSum() / Math.max(1, summary.getCount()));
    for (Quantile quantile : summary.getQuantiles()) {
      long perMille = Math.round(quantile.getQuantile() * 1000);
      attributes.put(
          (perMille % 10 == 0 ? perMille / 10 : perMille) + "thPercentile", quantile.getValue());
    }
  }

  private void publish(Map<String, Map<String, Object>> beans) throws JMException {
    for (String name : List.copyOf(registered.keySet())) {
      if (!beans.containsKey(name)) {
        registered.remove(name);
        server.unregisterMBean(new ObjectName(name));
      }
    }
    for (Map.Entry<String, Map<String, Object>> one : beans.entrySet()) {
      MetricBean known = registered.get(one.getKey());
      MetricBean bean = known == null ? new MetricBean() : known;
      bean.set(one.getValue());
      if (known == null) {
        server.registerMBean(bean, new ObjectName(one.getKey()));
        registered.put(one.getKey(), bean);
      }
    }
  }
}
