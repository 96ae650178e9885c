"""Rejects the faults from which a user's pods would not recover with their data."""

from collections.abc import Collection

from ordeal.config.spec import Spec
from ordeal.errors import OrdealError, usage
from ordeal.injection.pods.processes import RESTARTS, VERBS
from ordeal.testbed.pods import Kubectl, Pod


def check_deletion(spec: Spec, pods: list[Pod], kubectl: Kubectl) -> None:
    """Has the API server try each request without effect."""
    for verb in (verb for verb in VERBS if verb in spec.faults):
        for pod in pods:
            if not pod.controller:
                raise usage(f"plan {spec.plan_name}: after {verb}, no controller would create the pod {pod.name} again")
            check_data(spec, pod, ())
        try:
            kubectl.remove(pods[0], evict=verb == "pod.evict", dry_run=True)
        except OrdealError as error:
            raise OrdealError(f"plan {spec.plan_name}: {verb} is not permitted", detail=error.message) from error


def check_data(spec: Spec, pod: Pod, directories: Collection[str]) -> None:
    """Without `directories`, any volume may hold the data."""
    if spec.target_options.get("allow_data_loss"):
        return
    for verb in (verb for verb in (*VERBS, *RESTARTS) if verb in spec.faults):
        lost = [path for path in directories if not pod.keeps(path, after_deletion=verb in VERBS)]
        if lost or (verb in VERBS and not any(pod.keeps(path, after_deletion=True) for path in pod.mounts)):
            what = f"{lost[0]} is not on a" if lost else "it has no"
            raise usage(f"plan {spec.plan_name}: {verb} destroys the data of {pod.name}: {what} persistent volume", "add --allow-data-loss")
