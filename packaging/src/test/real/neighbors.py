"""What the pods use outside Kubernetes: an Apache Kafka and a bucket. Both listen on the node's address."""

import json
import os
import shutil
import socket
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from manual import CHECKOUT, await_condition, shell
from real.load import Config
from real.release import NODE_IP

KAFKA = f"{NODE_IP}:19092"
KAFKA_USERS = ("admin", "link", "shop")
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"

S3_URL = f"http://{NODE_IP}:8333"
S3_KEYS = {"AWS_ACCESS_KEY_ID": "backup", "AWS_SECRET_ACCESS_KEY": "backup-secret"}


@contextmanager
def serving(
    command: list[str], directory: Path, is_ready: Callable[[], bool]
) -> Iterator[None]:
    log = directory / "output.log"
    with log.open("w") as output:
        process = subprocess.Popen(command, cwd=directory, stdout=output, stderr=output)

    def has_started() -> bool:
        assert process.poll() is None, log.read_text()[-4000:]
        return is_ready()

    try:
        await_condition(f"the start of {directory.name}", has_started)
        yield
    finally:
        process.kill()
        process.wait()
        shutil.rmtree(directory)


def kafka_client(user: str) -> Config:
    return {
        "bootstrap.servers": KAFKA,
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "PLAIN",
        "sasl.username": user,
        "sasl.password": f"{user}-secret",
        "log_level": 0,
    }


def kafka_properties(user: str) -> str:
    return f"""
        bootstrap.servers={KAFKA}
        security.protocol=SASL_PLAINTEXT
        sasl.mechanism=PLAIN
        sasl.jaas.config={PLAIN} username="{user}" password="{user}-secret";
    """


@contextmanager
def kafka(directory: Path) -> Iterator[None]:
    """One broker with logins and an authorizer. Its super user is admin."""
    directory.mkdir()
    passwords = " ".join(f'user_{user}="{user}-secret"' for user in KAFKA_USERS)
    (directory / "server.properties").write_text(f"""
        node.id=1
        process.roles=broker,controller
        log.dirs={directory}/data
        listeners=SASL_PLAINTEXT://{KAFKA},CONTROLLER://127.0.0.1:19093
        listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
        controller.listener.names=CONTROLLER
        controller.quorum.voters=1@127.0.0.1:19093
        inter.broker.listener.name=SASL_PLAINTEXT
        sasl.enabled.mechanisms=PLAIN
        sasl.mechanism.inter.broker.protocol=PLAIN
        listener.name.sasl_plaintext.plain.sasl.jaas.config={PLAIN} username="admin" password="admin-secret" {passwords};
        authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
        super.users=User:admin;User:ANONYMOUS
        offsets.topic.replication.factor=1
        offsets.topic.num.partitions=1
    """)
    jars = os.environ["TIDEMARK_KAFKA"] + "/*"
    java = ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-cp", jars]
    storage = (
        "kafka.tools.StorageTool format -c server.properties -t q1Sh-9_ISia_zwGINzRvyQ"
    )
    subprocess.run(
        [*java, *storage.split()], cwd=directory, stdout=subprocess.DEVNULL, check=True
    )

    def listens() -> bool:
        host, port = KAFKA.split(":")
        with socket.socket() as probe:
            return probe.connect_ex((host, int(port))) == 0

    with serving([*java, "kafka.Kafka", "server.properties"], directory, listens):
        yield


@contextmanager
def bucket(directory: Path, name: str) -> Iterator[None]:
    """A SeaweedFS with one empty bucket."""
    directory.mkdir()
    key, secret = S3_KEYS.values()
    user = {
        "name": key,
        "actions": ["Admin"],
        "credentials": [{"accessKey": key, "secretKey": secret}],
    }
    (directory / "s3.json").write_text(json.dumps({"identities": [user]}))
    options = f"""server -s3 -dir=. -s3.config=s3.json -ip={NODE_IP} -ip.bind={NODE_IP} -master.telemetry=false
        -master.raftHashicorp -master.electionTimeout=1s -master.volumeSizeLimitMB=64 -volume.max=64
        -volume.minFreeSpace=0 -filer.localSocket=filer.sock -s3.localSocket=s3.sock -s3.port.iceberg=0"""
    curl = f"curl -fs -m 20 -o /dev/null --aws-sigv4 aws:amz:us-east-1:s3 -u {key}:{secret} -H x-amz-content-sha256:UNSIGNED-PAYLOAD"
    url = f"{S3_URL}/{name}"

    def takes_writes() -> bool:
        return (
            "yes"
            in shell(f"""
            {curl} -X PUT {url} || :  # an earlier try may have created it
            if {curl} -T {directory}/s3.json {url}/ready && {curl} -X DELETE {url}/ready; then echo yes; fi""")
        )

    weed = str(CHECKOUT / ".ci/tools/python/bin/weed")
    with serving([weed, *options.split()], directory, takes_writes):
        yield
