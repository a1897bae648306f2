"""Inspects the built .deb and image. Start it with packaging/src/test/run."""

import io
import json
import os
import re
import subprocess
import tarfile
import unittest
import zipfile

from manual import CHECKOUT, TARGET

(DEB,) = TARGET.glob("*.deb")


class ContentsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.files: dict[str, bytes] = {}
        with tarfile.open(TARGET / "jib-image.tar") as image:
            (cls.manifest,) = json.load(image.extractfile("manifest.json"))
            cls.config = json.load(image.extractfile(cls.manifest["Config"]))
            for name in cls.manifest["Layers"]:
                with tarfile.open(fileobj=image.extractfile(name)) as layer:
                    for entry in filter(tarfile.TarInfo.isfile, layer):
                        cls.files[entry.name] = layer.extractfile(entry).read()

    def test_the_chart_and_the_compose_file_use_the_name_of_the_image(self) -> None:
        version = re.search("<version>(.*)<", (CHECKOUT / "pom.xml").read_text())[1]
        self.assertIn(f"tidemark:{version}", self.manifest["RepoTags"])
        self.assertIn(
            f"image: tidemark:{version}\n",
            (CHECKOUT / "deploy/compose.yaml").read_text(),
        )
        self.assertIn(
            "repository: tidemark\n",
            (CHECKOUT / "deploy/helm/tidemark/values.yaml").read_text(),
        )

    def test_the_image_is_for_this_processor_and_has_native_code_for_both(self) -> None:
        own = {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine]
        self.assertEqual(self.config["architecture"], own)
        for library in (
            "netty-transport-native",
            "netty-tcnative",
            "snappy",
            "zstd",
            "lz4",
        ):
            names = [
                name
                for path, jar in self.files.items()
                if path.startswith(f"usr/share/tidemark/lib/{library}")
                for name in zipfile.ZipFile(io.BytesIO(jar)).namelist()
                if re.search("(?i)(linux|epoll).*\\.so$", name)
            ]
            self.assertRegex(" ".join(names), "amd64|x86_64")
            self.assertRegex(" ".join(names), "aarch_?64")

    def test_the_image_has_the_jars_of_this_build(self) -> None:
        for jar in (CHECKOUT / "distribution/target/dist/lib").glob("tidemark-*.jar"):
            shipped = self.files[f"usr/share/tidemark/lib/{jar.name}"]
            self.assertTrue(shipped == jar.read_bytes(), jar.name)

    def test_the_image_holds_the_license_texts_and_the_sbom(self) -> None:
        for name in ("LICENSE", "licenses/re2j/LICENSE", "tidemark.cdx.json"):
            self.assertIn(f"usr/share/tidemark/{name}", self.files.keys())

    def test_sbom_lists_exactly_the_shipped_jars(self) -> None:
        distribution = CHECKOUT / "distribution/target"
        sbom = json.loads((distribution / "sbom/tidemark.cdx.json").read_text())
        self.assertEqual(sbom["metadata"]["component"]["name"], "tidemark-distribution")
        listed = {f"{part['name']}-{part['version']}" for part in sbom["components"]}
        jars = (distribution / "dist/lib").glob("*.jar")
        self.assertEqual(listed, {re.sub("-linux-.*", "", jar.stem) for jar in jars})

    def test_lintian_finds_no_breach_of_debian_policy(self) -> None:
        lintian = ["lintian", "--allow-root", "--fail-on", "error,warning"]
        # The project has no mail address, and the jars of others are as they are.
        lintian += [
            "--suppress-tags=bogus-mail-host",
            "--dont-check-part=languages/java",
        ]
        done = subprocess.run(
            [*lintian, DEB],
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
