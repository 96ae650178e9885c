"""What a trial is configured with: its specification, plan or scenario, workload and client."""
