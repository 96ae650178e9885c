"""Rejects the faults from which a user's pods would not recover with their data."""

from collections.abc import Collection

from ordeal.config.spec import Spec
from ordeal.errors import OrdealError, usage
from ordeal.targets.kubernetes.pods import Kubectl, Pod
from ordeal.targets.kubernetes.processes import RESTARTS, VERBS


def check_deletion(spec: Spec, pods: list[Pod], kubectl: Kubectl) -> None:
    """Has the API server try each request without effect."""
    for verb in (verb for verb in VERBS if verb in spec.faults):
        for pod in pods:
            if not pod.controller:
                raise usage(f"plan {spec.plan_name}: after {verb}, no controller would create the pod {pod.name} again")
            _require_volume(spec, pod, verb)
        try:
            kubectl.remove(pods[0], evict=verb == "pod.evict", dry_run=True)
        except OrdealError as error:
            raise OrdealError(f"plan {spec.plan_name}: {verb} is not permitted", detail=error.message) from error


def check_data(spec: Spec, pod: Pod, directories: Collection[str]) -> str:
    """`directories` are those of a broker's data, or empty if it does not report them. Returns what remains unverified."""
    verbs = [verb for verb in (*VERBS, *RESTARTS) if verb in spec.faults]
    for verb in verbs:
        _require_volume(spec, pod, verb)
        if lost := [path for path in directories if not pod.keeps(path, after_deletion=verb in VERBS)]:
            _require_consent(spec, f"{verb} destroys the data of {pod.name}: {lost[0]} is not on a persistent volume")
        if verb in VERBS and not directories:
            _require_consent(spec, f"{verb} may destroy the data of {pod.name}: its log.dirs cannot be read")
    return f"{pod.name} does not report log.dirs, so its data is assumed to be on its volumes" if verbs and not directories else ""


def _require_volume(spec: Spec, pod: Pod, verb: str) -> None:
    if not any(pod.keeps(path, after_deletion=verb in VERBS) for path in pod.mounts):
        _require_consent(spec, f"{verb} destroys the data of {pod.name}: it has no persistent volume")


def _require_consent(spec: Spec, problem: str) -> None:
    if not spec.target_options.get("allow_data_loss"):
        raise usage(f"plan {spec.plan_name}: {problem}", "add --allow-data-loss")
