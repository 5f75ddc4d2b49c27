package api

import (
	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1/apiv1connect"
)

// The reflection methods, which generic clients call before they can log in.
const (
	ReflectV1      = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo"
	ReflectV1Alpha = "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo"
)

// Methods holds the access requirement of each RPC. An undeclared method refuses everyone.
var Methods = access.Methods{
	apiv1connect.TreeServiceGetProcedure:           {Who: access.Entitled, Right: model.RightView, Field: "address"},
	apiv1connect.TreeServiceDescribeProcedure:      {Who: access.Entitled, Right: model.RightView, Field: "path"},
	apiv1connect.TreeServiceListProcedure:          {Who: access.Filtered, Right: model.RightView},
	apiv1connect.TreeServiceSetProcedure:           {Who: access.Declared, Right: model.RightView, Field: "address"},
	apiv1connect.TreeServiceCallProcedure:          {Who: access.Declared, Right: model.RightView, Field: "path"},
	apiv1connect.TreeServiceCreateProcedure:        {Who: access.Entitled, Right: model.RightConfigure, Field: "path"},
	apiv1connect.TreeServiceRemoveProcedure:        {Who: access.Entitled, Right: model.RightConfigure, Field: "path"},
	apiv1connect.TreeServiceApplyProcedure:         {Who: access.Declared, Right: model.RightView, Field: "edits"},
	apiv1connect.TreeServiceRequestsProcedure:      {Who: access.Filtered, Right: model.RightView},
	apiv1connect.TreeServiceCancelRequestProcedure: {Who: access.Authenticated},
	apiv1connect.TreeServiceExportProcedure:        {Who: access.Filtered, Right: model.RightView},
	apiv1connect.TreeServiceWatchProcedure:         {Who: access.Entitled, Right: model.RightView, Field: "addresses"},
	apiv1connect.TreeServiceFollowProcedure:        {Who: access.Filtered, Right: model.RightView},

	apiv1connect.EventServiceAppendProcedure: {Who: access.Entitled, Right: model.RightOperate, Field: "path"},
	apiv1connect.EventServiceReadProcedure:   {Who: access.Filtered, Right: model.RightView},
	apiv1connect.EventServiceSearchProcedure: {Who: access.Filtered, Right: model.RightView},
	apiv1connect.EventServiceCountProcedure:  {Who: access.Filtered, Right: model.RightView},
	apiv1connect.EventServiceTailProcedure:   {Who: access.Filtered, Right: model.RightView},

	apiv1connect.SessionServiceLoginProcedure:  {Who: access.Public},
	apiv1connect.SessionServiceLogoutProcedure: {Who: access.Authenticated},
	apiv1connect.SessionServiceWhoProcedure:    {Who: access.Authenticated},

	apiv1connect.NodeServiceInfoProcedure: {Who: access.Public},

	ReflectV1:      {Who: access.Public},
	ReflectV1Alpha: {Who: access.Public},
}
