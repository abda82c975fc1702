package main

import (
	"context"
	"flag"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/seedbed-sim/seedbed/sdk"
)

var (
	watchers  = flag.Int64("watchers", 1, "the number of watches that share a stream, in a third of the streams")
	bookmarks = flag.Bool("bookmarks", false, "request a progress notification in a quarter of the streams, and rely on it")
)

// watchRecords collects events until the context ends. If its revision is compacted, it starts at the oldest one that is left.
// It uses the gRPC stream directly, since the client library creates the watches of a stream one by one.
func watchRecords(ctx context.Context, etcd *clientv3.Client, prefix string, revision int64) (result sdk.Result) {
	streamCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := pb.NewWatchClient(etcd.ActiveConnection()).Watch(streamCtx)
	if err != nil {
		return result
	}
	count := sdk.Choose(1, 1, *watchers)
	go sendRequests(stream, prefix, revision, count)
	own, bookmark := 1+int64(sdk.Intn(int(count))), int64(0)
	for {
		response, err := stream.Recv()
		switch {
		case err != nil:
			return result
		case response.WatchId == clientv3.InvalidWatchID && !response.Created:
			bookmark = response.Header.Revision
		case response.WatchId != own:
		case response.CompactRevision > revision && result.Records == nil:
			cancel()
			result = watchRecords(ctx, etcd, prefix, response.CompactRevision)
			result.Oldest = max(result.Oldest, response.CompactRevision)
			return result
		case response.Canceled || response.CompactRevision != 0:
			return result
		default:
			for _, e := range response.Events {
				if e.Kv.ModRevision > bookmark { // a client that resumed from the bookmark would miss the others
					addEvent(&result, e)
				}
			}
		}
	}
}

// sendRequests creates equal watches with the IDs 1 to count. If the stream breaks, Recv reports it.
func sendRequests(stream pb.Watch_WatchClient, prefix string, revision, count int64) {
	for id := range count {
		_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{
			WatchId: id + 1, Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix)), StartRevision: revision,
		}}})
	}
	if *bookmarks && sdk.Intn(4) == 0 {
		_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}})
	}
}
