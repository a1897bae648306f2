package dev.tidemark.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import javax.management.MBeanServer;
import javax.management.MBeanServerFactory;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;

class MetricBeansTest {
  private final MBeanServer server = MBeanServerFactory.newMBeanServer();
  private final MetricBeans beans = new MetricBeans(server);

  private void count(long bytes) throws Exception {
    Scrape scrape = new Scrape();
    scrape.counter("kafka_server_brokertopicmetrics_bytesin_total", List.of("topic", "t"), bytes);
    beans.update(scrape, 60);
  }

  @Test
  void aCounterBecomesAMeterThatEndsWithItsSeries() throws Exception {
    ObjectName name =
        new ObjectName("kafka.server:type=BrokerTopicMetrics,name=BytesInPerSec,topic=t");
    count(600);
    count(600);
    assertThat(server.getAttribute(name, "Count")).isEqualTo(600L);
    assertThat(server.getAttribute(name, "MeanRate")).isEqualTo(5.0);
    assertThat((double) server.getAttribute(name, "OneMinuteRate")).isBetween(3.67, 3.68);
    beans.update(new Scrape(), 5);
    assertThat(server.isRegistered(name)).isFalse();
  }

  @Test
  void anyGroupIdMakesAValidName() throws Exception {
    Scrape scrape = new Scrape();
    scrape.gauge("tidemark_group_lag_offsets", List.of("group", "a,b=*\"\n"), 1);
    scrape.gauge("tidemark_group_lag_offsets", List.of("group", ""), 1);
    beans.update(scrape, 5);
    assertThat(server.queryNames(new ObjectName("tidemark:name=group_lag_offsets,*"), null))
        .hasSize(2);
  }
}
