"""Follows docs/run/kubernetes.md through a cluster's life, with TLS and under load."""

import json
import re
import ssl

import yaml
from confluent_kafka.admin import AdminClient, NewTopic
from manual import CHECKOUT, await_condition
from real.load import Load
from real.release import CHART, NODE_IP, PREVIOUS_CHART, ReleaseTest, section

BACKUP_CLAIM = """{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "tidemark-backups"},
  "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}"""


class ManualTest(ReleaseTest):
    def test_no_acknowledged_record_is_lost_from_the_installation_to_a_restore(
        self,
    ) -> None:
        self.use_tls()
        self.upgrade(chart=PREVIOUS_CHART)
        admin = AdminClient(
            self.client
        )  # through the Service's name, which the certificate must have
        admin.create_topics([NewTopic("orders", 6, 3)])["orders"].result()
        load = self.start_load()
        self.step("install the last release", load)

        self.upgrade("--reuse-values --set image.tag=0.4.0")
        self.step("upgrade only the chart", load)
        self.upgrade("--reuse-values --set image.tag=")
        self.step("upgrade", load)
        self.sh(section("Going back")[0])
        self.await_settled()
        self.assertIn("Tidemark 0.4.0", self.log(0))
        self.step("roll back", load)

        self.add_what_applications_need()
        self.step("upgrade with a file, racks and external access", load)
        self.assertEqual(self.sh(section("Installing")[2]), "Hello, tide\n")
        self.use_from_outside()
        self.scrape()
        self.renew_the_certificate()
        self.step("use it", load)

        self.sh("kubectl rollout restart statefulset/tidemark")
        self.await_settled()
        self.step("rolling update", load)
        self.lose_volume(1)
        self.await_settled()
        self.assertEqual(self.voters(), 3)
        self.step("lose a volume", load)

        load.finish()
        load.verify()
        self.back_up_and_restore(load)
        self.step("back up and restore")

    def add_what_applications_need(self) -> None:
        self.sh(f"""
            kubectl label node node topology.kubernetes.io/zone=north --overwrite
            kubectl create -f - <<< '{BACKUP_CLAIM}'""")
        declare, self.upgrade_with_file = section("Topics, users and ACLs")
        self.sh(declare)
        self.set(
            **yaml.safe_load((self.work / "values.yaml").read_text()),
            rack={"nodeLabel": "topology.kubernetes.io/zone"},
            external={"type": "NodePort", "host": "outside.example"},
            backup={
                "to": "/backups/main",
                "claimName": "tidemark-backups",
                "schedule": "0 0 1 7 *",
            },
        )
        self.sh(self.upgrade_with_file)
        self.await_settled()
        self.assertEqual(self.tidemark("broker list").count("north"), 3)
        self.tidemark("feature upgrade")
        # A machine that reaches only the node's address, and knows no name of the cluster.
        self.sh(f"""
            echo '{NODE_IP} outside.example' >> /etc/hosts
            ip netns add outside
            ip link add uplink type veth peer name eth0 netns outside
            ip address add 192.0.2.1/30 dev uplink
            ip link set uplink up
            ip -n outside address add 192.0.2.2/30 dev eth0
            ip -n outside link set eth0 up
            ip -n outside route add {NODE_IP} via 192.0.2.1""")

    def use_from_outside(self) -> None:
        config = self.client | {
            "bootstrap.servers": "outside.example:30092",
            "sasl.username": "shop",
            "sasl.password": (self.work / "SHOP_PASSWORD").read_text().strip(),
        }
        script = CHECKOUT / "packaging/src/test/real/load.py"
        brokers = self.sh(
            f"nsenter --net=/run/netns/outside python {script} '{json.dumps(config)}' orders"
        )
        self.assertEqual(
            brokers.split(),
            [f"outside.example:{port}" for port in (30092, 30093, 30094)],
        )

    def scrape(self) -> None:
        """Does what the ServiceMonitor tells Prometheus to."""
        rendered = self.sh(
            f"helm template tidemark {CHART} -f values.yaml --set metrics.enabled=true,metrics.secretName=a -s templates/metrics.yaml"
        )
        (monitor,) = (
            one
            for one in yaml.safe_load_all(rendered)
            if one["kind"] == "ServiceMonitor"
        )
        address = self.get("pod tidemark-2")["status"]["podIP"]
        for endpoint in monitor["spec"]["endpoints"]:
            name = endpoint["tlsConfig"]["serverName"]
            curl = f'curl -fsS --cacert ca.crt -u "admin:$(cat admin)" --resolve {name}:9404:{address}'
            self.assertIn(
                "tidemark_",
                self.sh(f"{curl} {endpoint['scheme']}://{name}:9404{endpoint['path']}"),
            )

    def renew_the_certificate(self) -> None:
        address = (f"tidemark-0.tidemark.{self.namespace}.svc.cluster.local", 9092)
        before = ssl.get_server_certificate(address)
        (issue,) = re.findall(r"(?m)^newkey=.*\n", section("Installing")[0])
        issue += re.search(r"openssl req \$newkey.*\n.*\n", section("Installing")[0])[0]
        self.sh(f"""{issue}
            kubectl create secret generic tidemark-tls --from-file=tls.crt --from-file=tls.key --from-file=ca.crt --dry-run=client -o yaml |
              kubectl replace -f -""")
        await_condition(
            "the new certificate", lambda: ssl.get_server_certificate(address) != before
        )

    def back_up_and_restore(self, load: Load) -> None:
        self.sh(section("Backups")[1])
        self.assertIn("The last complete backup is", self.tidemark("doctor || :"))
        self.uninstall()

        self.assertIn("Restored orders", self.sh(section("A restore")[0]))
        self.sh(self.upgrade_with_file)
        self.await_settled()

        load.verify()
        self.use_from_outside()
