"""Follows docs/start/packages.md with the image under Docker and Compose."""

import os
import unittest
from pathlib import Path

from manual import CHECKOUT, TARGET, await_condition, documented, shell
from real.load import Load

WORK = Path(os.environ["STATE"]) / "release"
PREVIOUS = Path(os.environ["TIDEMARK_CACHE"], "previous")
CLIENT = {"bootstrap.servers": "127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094"}


def sh(script: str, fails: bool = False) -> str:
    return shell(script, WORK, fails=fails)


def setUpModule() -> None:
    WORK.mkdir()
    (WORK / "tidemark-image-0.tar").symlink_to(TARGET / "jib-image.tar")
    (WORK / "compose.yaml").symlink_to(CHECKOUT / "deploy/compose.yaml")
    sh(documented("start/packages.md", "Containers")[0])


class DockerTest(unittest.TestCase):
    def start_load(self) -> Load:
        sh(
            "docker compose exec -T node-1 tidemark topic create orders --partitions 6 -r 3 -b node-1:19092"
        )
        load = Load(CLIENT)
        self.addCleanup(load.stop)
        return load

    def test_a_single_node_keeps_its_data_to_itself(self) -> None:
        self.assertIn(
            "Hello, tide\n", sh(documented("start/packages.md", "Containers")[1])
        )
        data = Path("/var/lib/docker/volumes/tidemark/_data/data")
        shared = [one for one in (data, *data.rglob("*")) if one.stat().st_mode & 0o027]
        self.assertEqual(shared, [], "only the node's user and group may read its data")

    def test_an_empty_directory_of_the_host_is_not_formatted(self) -> None:
        sh("mkdir -m 777 mount-point")
        for path in ("/var/lib/tidemark", "/var/lib/tidemark/data"):
            run = f"docker run --rm -v {WORK}/mount-point:{path}"
            self.assertIn(
                "missing disk",
                sh(f"{run} -e TIDEMARK_FORMAT=true tidemark", fails=True),
            )

    def test_a_named_volume_on_an_empty_directory_of_the_host_is_not_new(self) -> None:
        sh(f"""mkdir -m 777 bound
            docker volume create -o type=none -o o=bind -o device={WORK}/bound bound""")
        options = "-v bound:/var/lib/tidemark -e TIDEMARK_FORMAT=true tidemark"
        self.addCleanup(sh, "docker rm --force bound")
        sh(f"docker create --name bound {options}")

        def start() -> str:
            sh("docker start bound")
            await_condition(
                "the node to serve or exit",
                lambda: (
                    "is ready" in sh("docker logs bound 2>&1")
                    or not sh("docker ps -q -f name=bound")
                ),
            )
            return sh("docker logs bound 2>&1")

        log = start()
        self.assertFalse((WORK / "bound/data/meta.properties").exists(), log)
        self.assertRegex(log, "bound to the directory /.*/bound .* command 'format'")

        sh(f"docker run --rm {options} format")
        later = start().removeprefix(log)
        self.assertIn("is ready", later)
        self.assertNotIn("missing disk", later)

    def test_options_go_to_the_server_and_files_to_format(self) -> None:
        for words in ("--help", "server --help", "tidemark server --config=x --help"):
            self.assertIn(
                "Usage: tidemark server", sh(f"docker run --rm tidemark {words}")
            )
        self.assertIn(
            "true or false",
            sh("docker run --rm -e TIDEMARK_FORMAT=yes tidemark", fails=True),
        )

        (WORK / "users").write_text("--add-scram SCRAM-SHA-512=[name=a,password=b]")
        sh(
            f"docker run --rm -v {WORK}/users:/users -v data:/var/lib/tidemark -e TIDEMARK_FORMAT_OPTS=@/users tidemark format"
        )
        self.assertTrue(
            Path("/var/lib/docker/volumes/data/_data/data/bootstrap-records").exists()
        )

    def test_compose_forms_three_nodes_that_survive_down_and_up(self) -> None:
        self.addCleanup(sh, "docker compose down --volumes --timeout 1")
        sh("docker compose config --quiet")
        (up,) = documented("start/packages.md", "Compose")
        sh(up)
        self.assertIn("Tidemark", sh("curl -fsSL http://localhost:9404/dashboard/"))
        load = self.start_load()

        sh("docker compose down")
        sh(up)
        load.await_progress()
        sh("docker compose rm --stop --force node-1; docker volume rm tidemark_node-1")
        sh(up)

        load.finish()
        load.verify()
        await_condition(
            "a healthy cluster",
            lambda: (
                "can lose 1 node"
                in sh("docker compose exec -T node-1 tidemark doctor || :")
            ),
        )

    def test_compose_takes_over_the_volumes_of_the_last_release(self) -> None:
        self.addCleanup(sh, "docker compose down --volumes --timeout 1")
        self.addCleanup(sh, documented("start/packages.md", "Containers")[0])
        sh(f"""docker load -i {PREVIOUS}/jib-image.tar
            docker compose -f {PREVIOUS}/deploy/compose.yaml up -d --wait""")
        load = self.start_load()
        load.finish()

        sh(documented("start/packages.md", "Compose")[0])

        load.verify()
        later = Load(CLIENT)
        self.addCleanup(later.stop)
        later.finish()
