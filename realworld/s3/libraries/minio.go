package main

import (
	"context"
	"errors"
	"io"
	"net/url"
	"os"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

type minioStore struct {
	*minio.Core
	once *minio.Client // without retries
}

func newMinioStore() minioStore {
	endpoint := must(url.Parse(os.Getenv("AWS_ENDPOINT_URL_S3")))
	options := minio.Options{Creds: credentials.NewEnvAWS(), Secure: endpoint.Scheme == "https"}
	if *virtualHost {
		options.BucketLookup, options.TrailingHeaders = minio.BucketLookupDNS, true
	}
	core := must(minio.NewCore(endpoint.Host, &options))
	options.MaxRetries = 1
	return minioStore{core, must(minio.New(endpoint.Host, &options))}
}

func convertMinioError(err error) error {
	if code := minio.ToErrorResponse(err).Code; code == "NoSuchKey" || code == "PreconditionFailed" {
		return errAbsent
	}
	return err
}

func (s minioStore) get(ctx context.Context, key string, offset int64) (value, etag string, err error) {
	options := minio.GetObjectOptions{Checksum: true}
	if offset > 0 {
		if err := options.SetRange(offset, 0); err != nil {
			return "", "", err
		}
	}
	object, info, _, err := s.GetObject(ctx, bucket, key, options)
	if err != nil {
		return "", "", convertMinioError(err)
	}
	defer object.Close()
	body, err := io.ReadAll(object)
	return string(body), info.ETag, err
}

func (s minioStore) put(ctx context.Context, key, value, ifMatch string) error {
	var options minio.PutObjectOptions
	if ifMatch != "" {
		options.SetMatchETag(ifMatch)
	}
	if *virtualHost {
		options.Checksum = minio.ChecksumCRC32C
	}
	_, err := s.once.PutObject(ctx, bucket, key, strings.NewReader(value), int64(len(value)), options)
	return convertMinioError(err)
}

func (s minioStore) remove(ctx context.Context, key string) error {
	return s.once.RemoveObject(ctx, bucket, key, minio.RemoveObjectOptions{})
}

func (s minioStore) uploadParts(ctx context.Context, key string, parts []string) error {
	upload, err := s.NewMultipartUpload(ctx, bucket, key, minio.PutObjectOptions{})
	if err != nil {
		return err
	}
	var done []minio.CompletePart
	for i, part := range parts {
		out, err := s.PutObjectPart(ctx, bucket, key, upload, i+1, strings.NewReader(part), int64(len(part)), minio.PutObjectPartOptions{})
		if err != nil {
			return err
		}
		done = append(done, minio.CompletePart{PartNumber: i + 1, ETag: out.ETag})
	}
	_, err = s.CompleteMultipartUpload(ctx, bucket, key, upload, done, minio.PutObjectOptions{})
	return err
}

func (s minioStore) copyObject(ctx context.Context, from, to string) error {
	_, err := s.Client.CopyObject(ctx, minio.CopyDestOptions{Bucket: bucket, Object: to}, minio.CopySrcOptions{Bucket: bucket, Object: from})
	return err
}

func (s minioStore) listKeys(ctx context.Context, prefix string) (keys []string, err error) {
	for object := range s.Client.ListObjects(ctx, bucket, minio.ListObjectsOptions{Prefix: prefix, MaxKeys: 1}) {
		keys, err = append(keys, object.Key), errors.Join(err, object.Err)
	}
	return keys, errors.Join(err, ctx.Err())
}

func (s minioStore) removeAll(ctx context.Context, keys []string) (err error) {
	objects := make(chan minio.ObjectInfo, len(keys))
	for _, key := range keys {
		objects <- minio.ObjectInfo{Key: key}
	}
	close(objects)
	for failure := range s.RemoveObjects(ctx, bucket, objects, minio.RemoveObjectsOptions{}) {
		err = errors.Join(err, failure.Err)
	}
	return err
}
