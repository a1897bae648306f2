"""Stands in for kubectl and the kubelet, as far as docs/kubernetes.md needs them.

Its state is in $CLUSTER. A container is a scratch machine with the image's layers,
and each pod has a network namespace on one bridge.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import yaml
from machine import PATH, Detached, Machine, image_variables

Manifest = dict[str, Any]


def ip(line: str) -> None:
    subprocess.run(["ip", *line.split()], check=True)


def address(ordinal: int) -> str:
    return f"10.99.0.{ordinal + 10}"


class Cluster:
    def __init__(self, state: Path) -> None:
        self.state = state
        rendered = yaml.safe_load_all((state / "release.yaml").read_text())
        self.release = {manifest["kind"]: manifest for manifest in rendered}
        self.pods = self.release["StatefulSet"]["spec"]
        self.spec = self.pods["template"]["spec"]
        self.ordinals = range(self.pods["replicas"])

    def name(self, ordinal: int) -> str:
        return f"{self.release['StatefulSet']['metadata']['name']}-{ordinal}"

    def process(self, ordinal: int) -> Detached:
        return Detached(self.state / self.name(ordinal))

    def hosts(self) -> str:
        """What cluster DNS has for a headless service, while no pod is ready."""
        service = self.release["Service"]
        name, spec = service["metadata"]["name"], service["spec"]
        assert spec["clusterIP"] == "None" and spec["publishNotReadyAddresses"]
        assert spec["selector"] == self.pods["template"]["metadata"]["labels"]
        assert name == self.pods["serviceName"]
        return "127.0.0.1 localhost\n" + "".join(
            f"{address(n)} {self.name(n)}.{name}.default.svc.cluster.local {name}\n"
            for n in self.ordinals
        )

    def connect(self) -> None:
        ip("link add pods type bridge")
        ip("address add 10.99.0.1/24 dev pods")
        ip("link set pods up")
        for n in self.ordinals:
            pod = self.name(n)
            ip(f"netns add {pod}")
            ip(f"link add pod{n} type veth peer name eth0 netns {pod}")
            ip(f"link set pod{n} master pods up")
            ip(f"-n {pod} address add {address(n)}/24 dev eth0")
            ip(f"-n {pod} link set eth0 up")
            ip(f"-n {pod} link set lo up")

    def volume(self, pod: str, name: str) -> Path:
        directory = self.state / f"{pod}-{name}"
        if directory.exists() and name == "data":
            return directory
        directory.mkdir(exist_ok=True)
        volumes = {volume["name"]: volume for volume in self.spec["volumes"]}
        match volumes.get(name):
            case {"configMap": {"name": source}}:
                assert source == self.release["ConfigMap"]["metadata"]["name"]
                for key, text in self.release["ConfigMap"]["data"].items():
                    (directory / key).write_text(text)
            case {"secret": {"secretName": source, "defaultMode": mode}}:
                self.project(self.state / "secrets" / source, directory, mode)
            case None:
                assert name == self.pods["volumeClaimTemplates"][0]["metadata"]["name"]
        os.chown(directory, 0, self.spec["securityContext"]["fsGroup"])
        directory.chmod(0o2770)
        return directory

    def project(self, secret: Path, directory: Path, mode: int) -> None:
        """As the kubelet does: the files are links through ..data, which it replaces."""
        version = Path(tempfile.mkdtemp(prefix="..", dir=directory))
        version.chmod(0o755)
        for file in secret.iterdir():
            copy = Path(shutil.copy(file, version))
            copy.chmod(mode)
            os.chown(copy, 0, self.spec["securityContext"]["fsGroup"])
            if not (directory / file.name).is_symlink():
                (directory / file.name).symlink_to(f"..data/{file.name}")
        (directory / "..next").symlink_to(version.name)
        (directory / "..next").replace(directory / "..data")

    def start(self, ordinal: int, container: Manifest) -> subprocess.Popen[bytes]:
        pod = self.name(ordinal)
        machine = Machine.create(network=pod)
        image = machine.unpack_image()
        machine.path("/etc/hosts").write_text(self.hosts())
        for mount in container["volumeMounts"]:
            machine.mount(self.volume(pod, mount["name"]), mount["mountPath"])
        words = container.get("command", image["config"]["Entrypoint"])
        words = words + container.get("args", [])
        given = {entry["name"]: entry.get("value", pod) for entry in container["env"]}
        for name, value in given.items():
            words = [word.replace(f"$({name})", value) for word in words]
        user = "{runAsUser}:{runAsGroup}".format(**self.spec["securityContext"])
        variables = {"PATH": PATH, **image_variables(image), **given}
        return self.process(ordinal).start(machine, words, user, variables)

    def run_pods(self, ordinals: list[int]) -> None:
        for container in self.spec["initContainers"]:
            for n, process in [(n, self.start(n, container)) for n in ordinals]:
                assert process.wait() == 0, self.process(n).log()
        (container,) = self.spec["containers"]
        for n, process in [(n, self.start(n, container)) for n in ordinals]:
            self.process(n).await_ready(process)


def main(words: list[str]) -> None:
    state = Path(os.environ["CLUSTER"])
    match words:
        case ["create", "secret", "generic", name, *files]:
            secret = state / "secrets" / name
            secret.mkdir(parents=True)
            for file in files:
                shutil.copy(file.removeprefix("--from-file="), secret)
        case ["rollout", "status", "statefulset/tidemark"]:
            cluster = Cluster(state)
            cluster.connect()
            cluster.run_pods(list(cluster.ordinals))
        case ["exec", "-i", pod, "-c", "tidemark", "--", *command]:
            sys.exit(Detached(state / pod).execute(command))
        case _:
            sys.exit(f"kubectl {words} is not expected")


if __name__ == "__main__":
    main(sys.argv[1:])
