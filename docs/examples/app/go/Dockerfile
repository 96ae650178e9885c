# CGO_ENABLED=0 go build -o service && docker build -t billing .
FROM scratch
COPY service /service
USER 1000
ENTRYPOINT ["/service"]
