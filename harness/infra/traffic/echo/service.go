package echo

import (
	"context"
	"reckon.dev/reckon/harness/recording"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
)

// RPCMethod is the full name of the echo server's only gRPC method. Request and response are empty,
// so no generated code is needed. The trailer identifies the pod, also when the call fails.
const RPCMethod = "/reckon.traffic.v1.Echo/Call"

// gRPC trailer keys, which are also the HTTP response header names.
const (
	PodKey          = "reckon-pod"
	VersionKey      = "reckon-version"
	TemplateHashKey = "reckon-template-hash"
	// CauseKey holds the recording.Cause of a request that the server rejected.
	CauseKey = "reckon-cause"
)

func serviceDesc() *grpc.ServiceDesc {
	return &grpc.ServiceDesc{
		ServiceName: "reckon.traffic.v1.Echo",
		HandlerType: (*any)(nil),
		Methods:     []grpc.MethodDesc{{MethodName: "Call", Handler: handle}},
	}
}

// handle is the gRPC handler of the echo method. It replaces generated code and does not support
// interceptors.
func handle(srv any, ctx context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
	if err := decode(new(emptypb.Empty)); err != nil {
		return nil, err
	}
	if err := srv.(*Server).call(ctx); err != nil {
		return nil, err
	}
	return new(emptypb.Empty), nil
}

// call serves one gRPC request and puts the pod's name, version and template hash in the trailer.
func (s *Server) call(ctx context.Context) error {
	who := metadata.Pairs(PodKey, s.cfg.Pod, VersionKey, s.cfg.Version, TemplateHashKey, s.cfg.TemplateHash)
	err := s.work(ctx)
	refused, isRefusal := err.(rejection)
	if isRefusal {
		who.Set(CauseKey, string(refused.cause))
	}
	if err := grpc.SetTrailer(ctx, who); err != nil {
		return err
	}
	if isRefusal {
		return status.Error(refused.code, refused.Error())
	}
	return status.FromContextError(err).Err() // nil if err is nil
}

// rejection is a request failure caused by the server's configuration.
type rejection struct {
	cause  recording.Cause
	code   codes.Code
	status int // HTTP status code
}

func (r rejection) Error() string { return string(r.cause) }
