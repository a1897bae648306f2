package dev.tidemark.fault;

import dev.tidemark.process.LinkedNetwork;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** The kinds of network partition between nodes. Clients still reach every node. */
enum Cut {
  /** Separates two nodes from each other. */
  TWO {
    @Override
    void cut(LinkedNetwork links, int one, int other) throws IOException {
      links.cut(one, other);
    }
  },
  /** Blocks one direction between two nodes. */
  ONE_WAY {
    @Override
    void cut(LinkedNetwork links, int one, int other) throws IOException {
      links.cutOneWay(one, other);
    }
  },
  /** Separates a node from the other nodes' controllers, and its controller from those nodes. */
  CONTROLLERS {
    @Override
    void cut(LinkedNetwork links, int one, int other) throws IOException {
      links.cutFromControllers(one);
    }
  },
  /** Isolates one node from all others. */
  ISOLATED {
    @Override
    void cut(LinkedNetwork links, int one, int other) throws IOException {
      links.isolate(one);
    }
  };

  abstract void cut(LinkedNetwork links, int one, int other) throws IOException;

  /** Cuts the links of randomly chosen nodes, until {@link LinkedNetwork#heal}. */
  void inject(NodeCluster cluster, Random random) throws IOException {
    List<NodeUnderTest> nodes = new ArrayList<>(cluster.nodes());
    Collections.shuffle(nodes, random);
    cut(cluster.links(), nodes.get(0).id(), nodes.get(1).id());
  }
}
