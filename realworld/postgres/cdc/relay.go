package main

import (
	"context"
	"errors"
	"log"
	"os"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/redis/go-redis/v9"
)

// The columns of the table orders.
const (
	idColumn = iota
	amountColumn
)

// positionKey has the end of the last acknowledged transaction. The slot has it too, but falls back when PostgreSQL restarts.
const positionKey = "position"

// A relay is one replication session. The next one may repeat transactions, which is harmless because HSET is idempotent.
type relay struct {
	view             *redis.Client
	acknowledgeFirst bool // the bug
	conn             *pgconn.PgConn
	amounts          map[string]string // the current transaction's rows, by ID; nil between transactions
	position         pglogrepl.LSN     // last acknowledged
}

func runRelay(acknowledgeFirst bool) {
	view := redis.NewClient(&redis.Options{Addr: os.Getenv("REDIS_ADDR"), MaxRetries: -1}) // the next session retries
	for {
		r := relay{view: view, acknowledgeFirst: acknowledgeFirst}
		log.Print(r.followSlot())
		time.Sleep(retryInterval)
	}
}

// followSlot applies transactions until the first error.
func (r *relay) followSlot() error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	saved, err := r.view.Get(ctx, positionKey).Uint64()
	if err != nil && !errors.Is(err, redis.Nil) {
		return err
	}
	r.position = pglogrepl.LSN(saved)
	conn, err := pgconn.Connect(ctx, "replication=database") // the PG variables have the rest
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	r.conn = conn

	options := pglogrepl.StartReplicationOptions{PluginArgs: []string{"proto_version '1'", "publication_names 'orders'"}}
	err = pglogrepl.StartReplication(ctx, conn, "relay", r.position, options)
	for err == nil {
		err = r.receiveMessage()
	}
	return err
}

func (r *relay) receiveMessage() error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	message, err := r.conn.ReceiveMessage(ctx)
	if err != nil {
		return err
	}
	switch message := message.(type) {
	case *pgproto3.ErrorResponse:
		return pgconn.ErrorResponseToPgError(message)
	case *pgproto3.CopyData:
		kind, body := message.Data[0], message.Data[1:]
		if kind == pglogrepl.XLogDataByteID {
			return r.applyChange(ctx, body)
		}
		return r.answerKeepalive(ctx, body)
	}
	return nil
}

func (r *relay) answerKeepalive(ctx context.Context, body []byte) error {
	keepalive, err := pglogrepl.ParsePrimaryKeepaliveMessage(body)
	if err != nil || !keepalive.ReplyRequested {
		return err
	}
	// Between transactions, everything that the server has sent is in the view. Its shutdown waits to hear so.
	if r.amounts == nil {
		r.position = max(r.position, keepalive.ServerWALEnd)
	}
	return r.sendStatus(ctx)
}

func (r *relay) applyChange(ctx context.Context, body []byte) error {
	record, err := pglogrepl.ParseXLogData(body)
	if err != nil {
		return err
	}
	change, err := pglogrepl.Parse(record.WALData)
	if err != nil {
		return err
	}
	switch change := change.(type) {
	case *pglogrepl.BeginMessage:
		r.amounts = map[string]string{}
	case *pglogrepl.InsertMessage:
		columns := change.Tuple.Columns
		r.amounts[string(columns[idColumn].Data)] = string(columns[amountColumn].Data)
	case *pglogrepl.CommitMessage:
		return r.commitTransaction(ctx, change.TransactionEndLSN)
	}
	return nil
}

func (r *relay) commitTransaction(ctx context.Context, end pglogrepl.LSN) error {
	if r.acknowledgeFirst {
		if err := r.acknowledge(ctx, end); err != nil {
			return err
		}
	}
	if len(r.amounts) > 0 {
		if err := r.view.HSet(ctx, "orders", r.amounts).Err(); err != nil {
			return err
		}
	}
	r.amounts = nil
	return r.acknowledge(ctx, end)
}

// acknowledge has later sessions skip all transactions up to position.
func (r *relay) acknowledge(ctx context.Context, position pglogrepl.LSN) error {
	if err := r.view.Set(ctx, positionKey, uint64(position), redis.KeepTTL).Err(); err != nil {
		return err
	}
	r.position = position
	return r.sendStatus(ctx)
}

// sendStatus lets the server discard its log up to the relay's position.
func (r *relay) sendStatus(ctx context.Context) error {
	return pglogrepl.SendStandbyStatusUpdate(ctx, r.conn, pglogrepl.StandbyStatusUpdate{WALWritePosition: r.position})
}
