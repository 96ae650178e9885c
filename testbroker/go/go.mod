module ordeal/testbroker

go 1.27
