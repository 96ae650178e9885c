"""The configuration of a trial: its specification, plan or scenario, workload and client."""
