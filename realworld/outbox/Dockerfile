FROM golang:1.26 AS build
WORKDIR /src
COPY . .
RUN CGO_ENABLED=0 go build -o /outbox .

FROM scratch
COPY --from=build /outbox /outbox
ENTRYPOINT ["/outbox"]
