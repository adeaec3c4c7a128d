package seriatim

import (
	"context"
	"testing"

	"google.golang.org/grpc"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

func TestACorrectionWarnsOnceOfEachUnknownFieldThatItDrops(t *testing.T) {
	stored, written := make(chan string, 1), make(chan string, 1)
	serve := func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
		switch request := request.(type) {
		case *pb.GetStateRequest:
			if state := <-stored; state != "refused" {
				return &pb.GetStateResponse{State: []byte(state)}, nil
			}
		case *pb.SetStateRequest:
			written <- string(request.State)
			return &pb.SetStateResponse{}, nil
		}
		return next(ctx, request)
	}
	n := startNode(t, func(n *fakeNode) { n.server = append(n.server, grpc.UnaryInterceptor(serve)) })
	steps := NewSteps(NewTopic(n.client(), "t", Text()), "s", JSON[account](), Text())
	correct := func(old string, paths ...string) {
		t.Helper()
		stored <- old
		correction := StateCorrection[account]{State: account{Cents: 2, Old: []card{{}}}}
		must(t, steps.CorrectState(t.Context(), "a", correction))
		equal(t, receive(t, written), `{"cents":2,"old":[{}]}`)
		for _, path := range paths {
			n.logged("CorrectState has dropped", "path="+path)
		}
		equal(t, len(n.log), 0)
	}
	correct(`{"cents":"broken","old":[{"pin":1}],"frozen":true}`, "old[].pin", "frozen")
	for _, old := range []string{`{"frozen":true}`, `{"cents":"1","main":{"x":1}}`, `{"x":`, ``, "refused"} {
		correct(old)
	}
}
