package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"

	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

type awsStore struct{ *s3.Client }

func newAWSStore() awsStore {
	return awsStore{s3.NewFromConfig(must(config.LoadDefaultConfig(context.Background())), func(o *s3.Options) {
		o.DisableLogOutputChecksumValidationSkipped = true
		o.UsePathStyle = !*virtualHost
	})}
}

func withoutRetries(o *s3.Options) { o.RetryMaxAttempts = 1 }

func convertAWSError(err error) error {
	var api interface{ ErrorCode() string }
	if errors.As(err, &api) && (api.ErrorCode() == "NoSuchKey" || api.ErrorCode() == "PreconditionFailed") {
		return errAbsent
	}
	return err
}

func (s awsStore) get(ctx context.Context, key string, offset int64) (value, etag string, err error) {
	in := &s3.GetObjectInput{Bucket: new(bucket), Key: &key}
	if offset > 0 {
		in.Range = new(fmt.Sprintf("bytes=%d-", offset))
	}
	out, err := s.GetObject(ctx, in)
	if err != nil {
		return "", "", convertAWSError(err)
	}
	defer out.Body.Close()
	body, err := io.ReadAll(out.Body)
	return string(body), *out.ETag, err
}

func (s awsStore) put(ctx context.Context, key, value, ifMatch string) error {
	in := &s3.PutObjectInput{Bucket: new(bucket), Key: &key, Body: strings.NewReader(value)}
	if ifMatch != "" {
		in.IfMatch = &ifMatch
	}
	_, err := s.PutObject(ctx, in, withoutRetries)
	return convertAWSError(err)
}

func (s awsStore) remove(ctx context.Context, key string) error {
	_, err := s.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: new(bucket), Key: &key}, withoutRetries)
	return err
}

func (s awsStore) uploadParts(ctx context.Context, key string, parts []string) error {
	const algorithm = types.ChecksumAlgorithmCrc64nvme
	upload, err := s.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{Bucket: new(bucket), Key: &key, ChecksumAlgorithm: algorithm})
	if err != nil {
		return err
	}
	var done types.CompletedMultipartUpload
	for i, part := range parts {
		number := int32(i + 1)
		out, err := s.UploadPart(ctx, &s3.UploadPartInput{
			Bucket: new(bucket), Key: &key, UploadId: upload.UploadId, PartNumber: &number,
			Body: strings.NewReader(part), ChecksumAlgorithm: algorithm,
		})
		if err != nil {
			return err
		}
		done.Parts = append(done.Parts, types.CompletedPart{PartNumber: &number, ETag: out.ETag, ChecksumCRC64NVME: out.ChecksumCRC64NVME})
	}
	_, err = s.CompleteMultipartUpload(ctx, &s3.CompleteMultipartUploadInput{
		Bucket: new(bucket), Key: &key, UploadId: upload.UploadId, MultipartUpload: &done,
	})
	return err
}

func (s awsStore) copyObject(ctx context.Context, from, to string) error {
	_, err := s.CopyObject(ctx, &s3.CopyObjectInput{Bucket: new(bucket), Key: &to, CopySource: new(url.QueryEscape(bucket + "/" + from))})
	return err
}

func (s awsStore) listKeys(ctx context.Context, prefix string) (keys []string, err error) {
	pages := s3.NewListObjectsV2Paginator(s, &s3.ListObjectsV2Input{Bucket: new(bucket), Prefix: &prefix, MaxKeys: new(int32(1))})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, object := range page.Contents {
			keys = append(keys, *object.Key)
		}
	}
	return keys, nil
}

func (s awsStore) removeAll(ctx context.Context, keys []string) error {
	var batch types.Delete
	for _, key := range keys {
		batch.Objects = append(batch.Objects, types.ObjectIdentifier{Key: &key})
	}
	out, err := s.DeleteObjects(ctx, &s3.DeleteObjectsInput{Bucket: new(bucket), Delete: &batch})
	if err == nil && len(out.Errors) > 0 {
		return fmt.Errorf("delete %s: %s", *out.Errors[0].Key, *out.Errors[0].Code)
	}
	return err
}
