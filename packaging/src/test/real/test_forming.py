"""A release forms one cluster, however often it is rendered and its volumes go missing."""

from manual import await_condition
from real.release import CHART, PODS, ReleaseTest

RENDER = f"helm template tidemark {CHART} -f values.yaml"


class FormingTest(ReleaseTest):
    def test_a_rendered_release_forms_no_second_cluster(self) -> None:
        self.set(hooks={"enabled": False})
        self.sh(f"{RENDER} | kubectl apply -f -")
        self.await_settled()
        self.step("install")

        self.sh(f"{RENDER} | kubectl apply -f -")
        self.sh(f"{RENDER} -s templates/configmap.yaml | kubectl replace -f -")
        self.lose_all_volumes()
        self.assertIn("allow-new-cluster", self.await_outcome())
        self.assertIn("has run before", self.log(0, "format"))
        self.step("lose all volumes")

        self.sh(f"""
            {RENDER} | kubectl delete -f -
            kubectl delete pods {PODS} --grace-period 1
            {RENDER} | kubectl apply -f -""")
        self.await_settled()
        self.step("delete it and install again")

    def test_a_trial_is_formatted_once_for_each_installation(self) -> None:
        self.set(trial=True)
        self.upgrade()

        self.lose_all_volumes()
        self.assertIn("has run before", self.await_outcome())

        self.uninstall()
        self.upgrade()

    def test_a_cluster_that_is_older_than_its_release_is_protected(self) -> None:
        self.set(trial=True)
        self.upgrade()
        self.sh(f"""
            helm uninstall tidemark --wait
            kubectl wait --for=delete pods {PODS} --timeout 2m
            kubectl wait --for=delete configmap/tidemark-0-started --timeout 2m""")
        self.upgrade()

        self.lose_all_volumes()
        self.assertIn("has run before", self.await_outcome())

    def test_without_the_api_only_a_pod_with_data_starts(self) -> None:
        self.set(trial=True, hooks={"enabled": False})
        self.upgrade()
        self.sh("""
            kubectl delete rolebinding/tidemark configmap/tidemark-0-started
            kubectl delete pod tidemark-0""")
        self.await_settled()
        self.assertIn("status 403", self.log(0, "format"))

        self.lose_all_volumes()
        self.assertIn("must reach the Kubernetes API", self.await_outcome())

    def lose_all_volumes(self) -> None:
        self.sh(f"""
            kubectl delete pvc {PODS} --wait=false
            kubectl delete pods {PODS} --grace-period 1""")

    def await_outcome(self) -> str:
        """Returns the first pod's logs once a container has failed. The pod must not serve."""
        logs = ""

        def has_failed() -> bool:
            nonlocal logs
            status = self.sh("kubectl get pod tidemark-0 --no-headers || :")
            logs = self.log(0, "format") + self.log(0)
            self.assertNotIn("is ready", logs, "a second cluster has formed")
            return "Error" in status or "CrashLoopBackOff" in status

        await_condition("the first pod to fail", has_failed)
        return logs
